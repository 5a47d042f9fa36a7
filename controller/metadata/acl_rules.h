#pragma once

#include <absl/container/inlined_vector.h>

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "base/ip_address.h"
#include "base/result.h"
#include "controller/metadata/acl.h"

/// The decision who may do what, as Kafka's StandardAuthorizer takes it. docs/operations/
/// access-control.md has the rules for operators.
namespace millrace::controller {

/// Principals that may do everything.
using SuperUsers = std::set<std::string, std::less<>>;

/// Of `super.users`: TYPE:NAME, separated by ';', since names of certificates have commas. Errors:
/// kInvalidConfig.
Result<SuperUsers> parse_super_users(std::string_view text);

/// What the settings of a node say about access, beside the cluster's ACLs.
struct AccessPolicy {
  SuperUsers super_users;
  /// allow.everyone.if.no.acl.found: resources without any ACL are free for all.
  bool allow_without_acls = false;
};

enum class DecidedBy : std::uint8_t {
  kSuperUser,
  kAcl,           // the one that the decision names
  kNoFittingAcl,  // there are ACLs for the resource, but none of them says this: denied
  kNoAcls,        // none for the resource: the policy decides
  kReservedName,  // a user called '*' would be taken for everybody: denied
};

struct AclDecision {
  bool is_allowed = false;
  DecidedBy by = DecidedBy::kNoFittingAcl;
  const Acl* acl = nullptr;  // with kAcl; lives as long as the AclRules

  friend bool operator==(const AclDecision&, const AclDecision&) = default;
};
/// Why, in a few words: `no ACL allows it`.
std::string describe(const AclDecision& decision);

/// Answers questions about access by one list of ACLs. One thread at a time. A question costs a few
/// look-ups: the name, '*', and one prefix of the name for each length that a prefixed ACL has.
class AclRules {
 public:
  /// Requires: every ACL passes check_acl().
  AclRules(std::shared_ptr<const Acls> acls, AccessPolicy policy);
  AclRules(const AclRules&) = delete;
  AclRules& operator=(const AclRules&) = delete;

  /// Takes a time that follows the number of ACLs that have changed. Earlier decisions are invalid
  /// afterwards.
  void update(std::shared_ptr<const Acls> acls);
  /// Until this is set, an ACL whose host is a network matches no client; see kAclNetworksVersion.
  void set_matches_networks(bool matches) { matches_networks_ = matches; }

  /// `principal` is TYPE:NAME, `host` an address. Where several ACLs decide alike, it names that of
  /// the very resource before those with longer, then shorter prefixes, and '*' last.
  [[nodiscard]] AclDecision decide(std::string_view principal, std::string_view host,
                                   Operation operation, ResourceType type,
                                   std::string_view name) const;

  /// Whether there can be a resource of this type with which it is allowed, as idempotent producers
  /// need it for Write. Asked of the ACLs: whether such a resource exists does not matter.
  [[nodiscard]] AclDecision decide_any(std::string_view principal, std::string_view host,
                                       Operation operation, ResourceType type) const;

  [[nodiscard]] const std::shared_ptr<const Acls>& acls() const { return acls_; }
  [[nodiscard]] const AccessPolicy& policy() const { return policy_; }

 private:
  struct Rule {
    const Acl* acl;
    std::optional<IpAddress> host;  // unless the ACL is for all hosts
    std::optional<IpNetwork> network{};

    friend bool operator<(const Rule& a, const Rule& b) { return *a.acl < *b.acl; }
  };
  using Rules = std::map<std::string, std::set<Rule>, std::less<>>;  // by principal; none is empty
  using RulesByName = std::map<std::string, Rules, std::less<>>;
  /// The ACLs of one type of resource.
  struct OfType {
    RulesByName literal;
    RulesByName prefixed;
    std::map<std::size_t, std::size_t, std::greater<>>
        prefix_lengths;  // and how many ACLs have each
    Rules by_principal;
  };
  using Candidates = absl::InlinedVector<const Rules*, 8>;
  struct Client;

  void add(const Acl& acl);
  void remove(const Acl& acl);
  [[nodiscard]] const OfType& of_type(ResourceType type) const;
  [[nodiscard]] std::optional<AclDecision> decide_by_principal(std::string_view principal) const;
  [[nodiscard]] Client client(std::string_view principal, std::string_view host) const;
  static void add_prefixes(const OfType& rules, std::string_view name, Candidates& to);
  static Candidates for_resource(const OfType& rules, std::string_view name);
  static Candidates covering(const OfType& rules, const Acl& pattern);
  static bool fits(const Rule& rule, const Client& client, Operation operation);
  static const Acl* find(const Candidates& candidates, const Client& client, Operation operation,
                         Permission permission);

  std::shared_ptr<const Acls> acls_;
  AccessPolicy policy_;
  std::map<ResourceType, OfType> by_type_;
  bool matches_networks_ = false;
  std::size_t acls_with_host_ = 0;  // without any, no address has to be parsed
};

}  // namespace millrace::controller
