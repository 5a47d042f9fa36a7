#include "cli/apply/access_guard.h"

#include "tests/unit/cli/apply/specs.h"

namespace millrace::cli::test {

TEST_CASE("apply: ACLs neither lock out the caller nor open a resource") {
  const auto acl = [](const std::string& fields) { return "{principal: " + fields + "},"; };
  const auto me_from = [&](const std::string& host) {
    return acl("me, allow: alter, cluster: true, host: " + host);
  };
  const std::string me = me_from("'*'");
  const std::string other = acl("other, allow: all, cluster: true");
  const std::string literal = acl("a, allow: read, group: g");
  const std::string prefix = acl("a, allow: read, group: g, pattern: prefixed");
  const std::string everyone = acl("'*', allow: all, group: g1");
  struct Case {
    bool is_open;
    std::string before;
    std::string after;
    std::string refusal;
    ApplyOptions options{true, "User:me"};
  };
  const std::vector<Case> cases = {
      {false, me, "", "LOCKOUT", {true, "User:me", std::nullopt, true}},
      {false, me + other, me, ""},
      {false, me + other, other, "LOCKOUT"},
      {false, me + other, me, "LOCKOUT", {true}},
      {false, me + literal, me, "", {true}},
      {false, acl("root, allow: all, cluster: true"), "", "", {true, "User:root"}},
      {false, me, acl("me, allow: all, cluster: true"), ""},
      {false, me, me + acl("'*', deny: describe, cluster: true"), "LOCKOUT"},
      {false, me, me + acl("'*', deny: all, cluster: true, host: 10.0.0.9"), "LOCKOUT"},
      {false, me, me_from("10.0.0.0/8"), "LOCKOUT"},
      {false, me, me_from("10.0.0.0/8"), "", {true, "User:me", "10.1.2.3"}},
      {false, me_from("10.0.0.0/8"), me_from("10.0.0.0/16"), "LOCKOUT"},
      {false, me_from("10.0.0.0/16"), me_from("10.0.0.0/8"), ""},
      {true, "", other, "LOCKOUT"},
      {true, "", me + other, ""},
      {true, "", acl("a, allow: read, topic: t"), "LOCKOUT"},
      {true, "", acl("me, allow: [describe, describe-configs], topic: t"), ""},
      {true, literal, "", "OPENS_RESOURCE"},
      {true, literal, prefix, ""},
      {true, prefix, literal, "OPENS_RESOURCE"},
      {true, acl("a, allow: read, group: '*'"), prefix, "OPENS_RESOURCE"},
      {true, me, "", "OPENS_RESOURCE"},
      {false, me + literal, me + everyone, ""},
      {false, me + everyone + acl("'*', deny: read, group: '*'"), me + everyone, "OPENS_RESOURCE"}};
  for (const Case& each : cases) {
    CAPTURE(each.is_open, each.before, each.after);
    const auto file = [](const std::string& acls) {
      return "topics: [{name: t}]\nacls: [" + acls + "]";
    };
    LiveCluster live = cluster_from(file(each.before));
    live.policies.front().allow_without_acls = each.is_open;
    const ApplyPlan plan = plan_apply(spec_from(file(each.after)), live, each.options);
    REQUIRE((plan.refusals.empty() ? "" : plan.refusals.front().code) == each.refusal);
  }
}

}  // namespace millrace::cli::test
