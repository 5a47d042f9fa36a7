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

/// Authorization decisions, made as Kafka's StandardAuthorizer makes them.
/// docs/operations/access-control.md explains them for operators.
namespace millrace::controller {

/// Principals that may do everything.
using SuperUsers = std::set<std::string, std::less<>>;

/// Parses `super.users`: TYPE:NAME entries, separated by ';' because the names in certificates
/// contain commas. Errors: kInvalidConfig.
Result<SuperUsers> parse_super_users(std::string_view text);

/// What the settings of a node say about access, beside the cluster's ACLs.
struct AccessPolicy {
  SuperUsers super_users;
  /// allow.everyone.if.no.acl.found: every principal may use a resource that has no ACL.
  bool allow_without_acls = false;
};

enum class DecidedBy : std::uint8_t {
  kSuperUser,
  kAcl,            // the ACL in AclDecision::acl
  kNoMatchingAcl,  // the resource has ACLs, but none matches the request: denied
  kNoAcls,         // the resource has no ACLs: the AccessPolicy decides
  kReservedName,   // a user named '*' would be mistaken for the wildcard: denied
};

struct AclDecision {
  bool is_allowed = false;
  DecidedBy by = DecidedBy::kNoMatchingAcl;
  const Acl* acl = nullptr;  // with kAcl; lives as long as the AclRules

  friend bool operator==(const AclDecision&, const AclDecision&) = default;
};
/// Returns the reason for the decision in a few words, such as `no ACL allows it`.
std::string describe(const AclDecision& decision);

/// Authorizes requests against one set of ACLs. Used by one thread at a time. A decision costs a
/// few look-ups: the name, '*', and one prefix of the name for each length that a prefixed ACL has.
class AclRules {
 public:
  /// Requires: every ACL passes check_acl().
  AclRules(std::shared_ptr<const Acls> acls, AccessPolicy policy);
  AclRules(const AclRules&) = delete;
  AclRules& operator=(const AclRules&) = delete;

  /// Takes time in proportion to the number of ACLs that have changed. Invalidates earlier
  /// decisions.
  void update(std::shared_ptr<const Acls> acls);
  /// Until this is set, an ACL whose host is a network matches no client; see kAclNetworksVersion.
  void set_matches_networks(bool matches) { matches_networks_ = matches; }

  /// `principal` is TYPE:NAME, `host` an address. If several ACLs give the same result, the
  /// decision names the most specific one: the exact name, then longer before shorter prefixes,
  /// then '*'.
  [[nodiscard]] AclDecision decide(std::string_view principal, std::string_view host,
                                   Operation operation, ResourceType type,
                                   std::string_view name) const;

  /// Decides whether the operation is allowed on any resource of this type, as idempotent producers
  /// need for Write. Only the ACLs count: such a resource does not have to exist.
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
  std::size_t acls_with_host_ = 0;  // while 0, client addresses need not be parsed
};

}  // namespace millrace::controller
