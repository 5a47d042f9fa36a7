#include "controller/metadata/acl_rules.h"

#include <fmt/format.h>

#include "base/random.h"
#include "tests/support/catch.h"
#include "tests/unit/controller/metadata/acl_reference.h"

namespace millrace::controller {
namespace {

using enum Operation;

constexpr Permission kAllow = Permission::kAllow;
constexpr Permission kDeny = Permission::kDeny;
constexpr ResourceType kTopic = ResourceType::kTopic;

Acl about(Permission permission, Operation operation, std::string name,
          PatternType pattern = PatternType::kLiteral) {
  return {kTopic, pattern, std::move(name), "User:a", "*", operation, permission};
}
Acl begins(Permission permission, Operation operation, std::string name) {
  return about(permission, operation, std::move(name), PatternType::kPrefixed);
}

AclRules rules_of(Acls acls, AccessPolicy policy = {}) {
  return {std::make_shared<const Acls>(std::move(acls)), std::move(policy)};
}

bool may(const AclRules& rules, Operation operation, std::string_view name,
         std::string_view principal = "User:a") {
  return rules.decide(principal, "10.0.0.1", operation, kTopic, name).is_allowed;
}

struct Case {
  const char* what;
  Acls acls;
  std::vector<std::pair<Operation, const char*>> allowed;
  std::vector<std::pair<Operation, const char*>> denied;
};

TEST_CASE("ACLs: patterns and operations") {
  const std::vector<Case> cases{
      {"a literal pattern is for its very name",
       {about(kAllow, kRead, "t")},
       {{kRead, "t"}},
       {{kRead, "tt"}, {kRead, ""}, {kRead, "T"}, {kWrite, "t"}}},
      {"a star is for all names",
       {about(kAllow, kRead, "*")},
       {{kRead, "t"}, {kRead, "*"}},
       {{kWrite, "t"}}},
      {"a prefix is for what begins so, and for itself",
       {begins(kAllow, kRead, "ab")},
       {{kRead, "ab"}, {kRead, "abc"}},
       {{kRead, "a"}, {kRead, "b"}, {kRead, "xab"}}},
      {"a star in a prefix is a character",
       {begins(kAllow, kRead, "*")},
       {{kRead, "*a"}, {kRead, "*"}},
       {{kRead, "a"}}},
      {"names that sort before the star",
       {about(kAllow, kRead, "*"), begins(kDeny, kRead, "%b")},
       {{kRead, "%a"}, {kRead, "!"}},
       {{kRead, "%b"}, {kRead, "%bc"}}},
      {"reading lets one describe",
       {about(kAllow, kRead, "t")},
       {{kDescribe, "t"}},
       {{kDescribeConfigs, "t"}}},
      {"so do writing, deleting and altering, not creating",
       {about(kAllow, kWrite, "w"), about(kAllow, kDelete, "d"), about(kAllow, kAlter, "a"),
        about(kAllow, kCreate, "c")},
       {{kDescribe, "w"}, {kDescribe, "d"}, {kDescribe, "a"}},
       {{kDescribe, "c"}}},
      {"altering settings lets one see them",
       {about(kAllow, kAlterConfigs, "t")},
       {{kDescribeConfigs, "t"}},
       {{kDescribe, "t"}}},
      {"all is all",
       {about(kAllow, kAll, "t")},
       {{kRead, "t"}, {kDescribe, "t"}, {kAlterConfigs, "t"}},
       {{kRead, "u"}}},
      {"who may not read may describe",
       {about(kAllow, kAll, "t"), about(kDeny, kRead, "t")},
       {{kDescribe, "t"}, {kWrite, "t"}},
       {{kRead, "t"}}},
      {"a denial wins, wherever it stands",
       {about(kAllow, kAll, "ab"), about(kAllow, kAll, "b"), begins(kDeny, kWrite, "a"),
        about(kDeny, kRead, "*")},
       {{kWrite, "b"}, {kDescribe, "ab"}},
       {{kWrite, "ab"}, {kRead, "b"}, {kRead, "ab"}}},
  };
  for (const Case& each : cases) {
    CAPTURE(each.what);
    const AclRules rules = rules_of(each.acls);
    for (const auto& [operation, name] : each.allowed) {
      CAPTURE(name, name_of(operation));
      REQUIRE(may(rules, operation, name));
      REQUIRE_FALSE(may(rules, operation, name, "User:b"));
    }
    for (const auto& [operation, name] : each.denied) {
      CAPTURE(name, name_of(operation));
      REQUIRE_FALSE(may(rules, operation, name));
    }
  }
}

TEST_CASE("ACLs: everybody, types of principals and super users") {
  Acl all = about(kAllow, kRead, "t");
  all.principal = "User:*";
  const AclRules rules =
      rules_of({all, about(kDeny, kAll, "t")},
               {.super_users = parse_super_users(" User:root ;; User:CN=a,O=b").value()});
  REQUIRE(may(rules, kRead, "t", "User:b"));
  REQUIRE(may(rules, kRead, "t", "Group:a"));
  REQUIRE_FALSE(may(rules, kRead, "t", "User:a"));
  REQUIRE(may(rules, kWrite, "t", "User:root"));
  REQUIRE(may(rules, kDelete, "nowhere", "User:CN=a,O=b"));
  for (const char* const other : {"User:Root", "user:root", "User:CN=a", "root", "User:root "})
    REQUIRE_FALSE(may(rules, kWrite, "t", other));
  // A user with this name would be the wildcard.
  REQUIRE_FALSE(may(rules, kRead, "t", "User:*"));
  REQUIRE_FALSE(may(rules_of({}, {{"User:*"}, true}), kRead, "t", "User:*"));
  REQUIRE_ERROR(parse_super_users("User:a;root"), ErrorCode::kInvalidConfig);
}

TEST_CASE("ACLs: hosts are compared as addresses") {
  Acl from = about(kAllow, kRead, "t");
  const auto allows = [&](const char* rule, const char* host) {
    from.host = rule;
    return rules_of({from}).decide("User:a", host, kRead, kTopic, "t").is_allowed;
  };
  REQUIRE(allows("10.0.0.1", "10.0.0.1"));
  REQUIRE(allows("::ffff:10.0.0.1", "10.0.0.1"));
  REQUIRE(allows("2001:db8:0:0:0:0:0:1", "2001:db8::1"));
  REQUIRE_FALSE(allows("10.0.0.1", "10.0.0.10"));
  REQUIRE_FALSE(allows("10.0.0.1", ""));
  REQUIRE_FALSE(allows("a-name", "10.0.0.1"));
  REQUIRE(allows("*", ""));
}

TEST_CASE("ACLs: without any for the resource, the policy decides") {
  const AclRules open = rules_of({begins(kAllow, kRead, "a")}, {.allow_without_acls = true});
  REQUIRE(may(open, kWrite, "b", "User:b"));
  // Once the resource has an ACL, for any principal, it is no longer open to all.
  REQUIRE_FALSE(may(open, kRead, "ab", "User:b"));
  REQUIRE(open.decide("User:b", "", kRead, ResourceType::kGroup, "ab").is_allowed);
  REQUIRE_FALSE(rules_of({}).decide("User:b", "", kRead, kTopic, "b").is_allowed);
}

TEST_CASE("ACLs: the decision names what decided") {
  const AclRules rules =
      rules_of({begins(kAllow, kRead, "a"), about(kAllow, kRead, "ab"), about(kDeny, kWrite, "*")},
               {.super_users = {"User:root"}});
  const auto why = [&](Operation operation, const char* name, const char* who = "User:a") {
    return describe(rules.decide(who, "10.0.0.1", operation, kTopic, name));
  };
  REQUIRE(why(kRead, "ab") == "the ACL says: Allow User:a Read on Topic 'ab' from *");
  REQUIRE(why(kRead, "ac") == "the ACL says: Allow User:a Read on Topic 'a' (prefix) from *");
  REQUIRE(why(kWrite, "ab") == "the ACL says: Deny User:a Write on Topic '*' from *");
  REQUIRE(why(kDelete, "ab") == "no ACL allows it");
  REQUIRE(why(kDelete, "ab", "User:root") == "it is a super user");
  REQUIRE(why(kRead, "x", "User:*") == "no user can be called '*', which stands for everybody");
  REQUIRE(describe(rules_of({}).decide("User:a", "", kRead, kTopic, "t")) ==
          "no ACL applies to this resource, and allow.everyone.if.no.acl.found is false");
}

TEST_CASE("ACLs: a network matches its clients once the cluster's version allows it") {
  Acl allowed = about(kAllow, kRead, "t");
  allowed.host = "10.0.0.0/8";
  Acl denied = about(kDeny, kRead, "t");
  denied.host = "10.1.0.0/16";
  AclRules rules = rules_of({allowed, denied});
  const auto may_from = [&](const char* host) {
    return rules.decide("User:a", host, kRead, kTopic, "t").is_allowed;
  };
  REQUIRE_FALSE(may_from("10.0.0.1"));
  rules.set_matches_networks(true);
  REQUIRE(may_from("10.0.0.1"));
  REQUIRE(may_from("::ffff:10.2.0.1"));
  REQUIRE_FALSE(may_from("10.1.0.1"));
  REQUIRE_FALSE(may_from("11.0.0.1"));
}

TEST_CASE("ACLs: whether any topic may be written") {
  struct AnyCase {
    Acls acls;
    bool expected;
    bool is_open = false;
  };
  const std::vector<AnyCase> cases{
      {{}, false},
      {{}, true, true},
      {{about(kAllow, kWrite, "t")}, true},
      {{about(kAllow, kRead, "t")}, false},
      {{about(kAllow, kWrite, "t"), about(kDeny, kAll, "*")}, false},
      {{about(kDeny, kWrite, "*")}, false, true},
      {{about(kAllow, kWrite, "*"), begins(kDeny, kWrite, "t")}, true},
      {{about(kAllow, kWrite, "t"), about(kDeny, kWrite, "t")}, false},
      {{begins(kAllow, kWrite, "t"), about(kDeny, kWrite, "t")}, true},
      {{begins(kAllow, kWrite, "tt"), begins(kDeny, kWrite, "t")}, false},
      {{begins(kAllow, kWrite, "t"), begins(kDeny, kWrite, "tt")}, true},
      {{begins(kDeny, kWrite, "t")}, true, true},
  };
  for (std::size_t i = 0; i < cases.size(); ++i) {
    CAPTURE(i);
    const AclRules rules = rules_of(cases[i].acls, {{"User:root"}, cases[i].is_open});
    REQUIRE(rules.decide_any("User:a", "", kWrite, kTopic).is_allowed == cases[i].expected);
    REQUIRE(rules.decide_any("User:root", "", kWrite, kTopic).is_allowed);
  }
}

/// Few letters and short names, so that names and prefixes collide often; '%' sorts before '*'.
class RandomAccess {
 public:
  explicit RandomAccess(std::uint64_t seed) : random_(seed) {}

  Acls acls() {
    Acls acls;
    for (auto left = random_.below(14); left > 0; --left) {
      acls.insert({pick(kTypes), pick(kPatterns), random_.chance(1, 5) ? "*" : name(),
                   pick(kPrincipals), random_.chance(1, 2) ? "*" : host(), operation(),
                   random_.chance(1, 3) ? kDeny : kAllow});
    }
    return acls;
  }
  AccessPolicy policy() {
    return {random_.chance(1, 4) ? SuperUsers{"User:b"} : SuperUsers{}, random_.chance(1, 3)};
  }
  AccessQuestion question() {
    Operation asked = operation();
    while (asked == kAll) asked = operation();
    return {pick(kAskers), host(), asked, pick(kTypes), name()};
  }

 private:
  static constexpr std::array kTypes{kTopic, kTopic, ResourceType::kGroup};
  static constexpr std::array kPatterns{PatternType::kLiteral, PatternType::kPrefixed};
  static constexpr std::array kPrincipals{"User:a", "User:b", "User:*", "Group:a"};
  static constexpr std::array kAskers{"User:a", "User:b", "User:c", "Group:a"};

  template <class T, std::size_t kSize>
  T pick(const std::array<T, kSize>& from) {
    return from.at(random_.below(kSize));
  }
  Operation operation() {
    static constexpr std::array kOften{kAll, kRead, kWrite, kDescribe};
    return random_.chance(2, 3) ? pick(kOften) : static_cast<Operation>(random_.between(2, 15));
  }
  std::string host() {
    const auto& row = spellings_of_hosts().at(random_.below(spellings_of_hosts().size()));
    return row.at(random_.below(row.size()));
  }
  std::string name() {
    std::string name;
    for (auto left = random_.between(1, 4); left > 0; --left) name += "ab*%"[random_.below(4)];
    return name;
  }

  Random random_;
};

std::string describe_case(const Acls& acls, const AccessQuestion& question) {
  std::string text =
      fmt::format("{} from {}: {} on {} '{}'", question.principal, question.host,
                  name_of(question.operation), name_of(question.type), question.name);
  for (const Acl& acl : acls) text += "\n  " + describe(acl);
  return text;
}

bool is_explained(const AclDecision& decision, const AccessQuestion& question) {
  if (decision.by != DecidedBy::kAcl) return decision.acl == nullptr;
  return reference_fits(*decision.acl, question) &&
         (decision.acl->permission == kAllow) == decision.is_allowed;
}

TEST_CASE("ACLs: rules that were updated decide as new ones do") {
  RandomAccess random(41);
  auto acls = std::make_shared<const Acls>();
  AclRules updated(acls, {});
  for (int round = 0; round < 300; ++round) {
    Acls next = *acls;
    for (const Acl& acl : random.acls()) {
      next.insert(acl);
      if (const auto other = acls->lower_bound(acl); other != acls->end()) next.erase(*other);
    }
    acls = std::make_shared<const Acls>(std::move(next));
    updated.update(acls);
    const AclRules fresh(acls, {});
    for (int i = 0; i < 20; ++i) {
      const AccessQuestion q = random.question();
      REQUIRE(updated.decide(q.principal, q.host, q.operation, q.type, q.name) ==
              fresh.decide(q.principal, q.host, q.operation, q.type, q.name));
      REQUIRE(updated.decide_any(q.principal, q.host, q.operation, q.type) ==
              fresh.decide_any(q.principal, q.host, q.operation, q.type));
    }
  }
}

/// Fails with a text of the first case in which the two differ.
void compare_with_reference(std::uint64_t seed, int lists, int questions) {
  RandomAccess random(seed);
  int allowed = 0;
  int any_allowed = 0;
  for (int i = 0; i < lists; ++i) {
    const AclRules rules = rules_of(random.acls(), random.policy());
    const Acls& acls = *rules.acls();
    for (int j = 0; j < questions; ++j) {
      const AccessQuestion question = random.question();
      const auto& [principal, host, operation, type, name] = question;
      const AclDecision decision = rules.decide(principal, host, operation, type, name);
      if (decision.is_allowed != reference_allows(acls, rules.policy(), question) ||
          !is_explained(decision, question))
        FAIL(describe(decision) << "\n" << describe_case(acls, question));
      allowed += decision.is_allowed ? 1 : 0;
    }
    const AccessQuestion question = random.question();
    const bool any =
        rules.decide_any(question.principal, question.host, kWrite, question.type).is_allowed;
    AccessQuestion write = question;
    write.operation = kWrite;
    if (any != reference_allows_any(acls, rules.policy(), write))
      FAIL("any: " << any << "\n" << describe_case(acls, write));
    any_allowed += any ? 1 : 0;
  }
  // Both answers have to be common, or the comparison says little.
  REQUIRE(allowed > lists * questions / 10);
  REQUIRE(allowed < lists * questions * 9 / 10);
  REQUIRE(any_allowed > lists / 10);
  REQUIRE(any_allowed < lists * 9 / 10);
}

TEST_CASE("ACLs: random lists and questions are answered as by the reference") {
  compare_with_reference(1, 5'000, 20);
}

// ./dev soak runs it.
TEST_CASE("ACLs: ten million random cases", "[.acl_soak]") {
  for (std::uint64_t seed = 2; seed < 12; ++seed) compare_with_reference(seed, 50'000, 20);
}

}  // namespace
}  // namespace millrace::controller
