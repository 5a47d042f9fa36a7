#include "controller/metadata/acl_rules.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <functional>

namespace millrace::controller {
namespace {

/// Whether allowing `granted` also allows `asked`. Denying an operation implies no other denial.
bool implies(Operation granted, Operation asked) {
  using enum Operation;
  if (asked == kDescribe)
    return granted == kRead || granted == kWrite || granted == kDelete || granted == kAlter;
  return asked == kDescribeConfigs && granted == kAlterConfigs;
}

bool covers(const Acl& acl, Operation asked) {
  return acl.operation == Operation::kAll || acl.operation == asked ||
         (acl.permission == Permission::kAllow && implies(acl.operation, asked));
}

bool is_for_all(const Acl& acl) {
  return acl.pattern == PatternType::kLiteral && acl.name == kAnyName;
}

std::string_view trimmed(std::string_view text) {
  constexpr std::string_view kSpaces = " \t\r\n";
  const auto begin = text.find_first_not_of(kSpaces);
  if (begin == std::string_view::npos) return {};
  return text.substr(begin, text.find_last_not_of(kSpaces) + 1 - begin);
}

}  // namespace

Result<SuperUsers> parse_super_users(std::string_view text) {
  SuperUsers users;
  while (!text.empty()) {
    const auto end = std::min(text.find(';'), text.size());
    const std::string_view user = trimmed(text.substr(0, end));
    text.remove_prefix(std::min(end + 1, text.size()));
    if (user.empty()) continue;
    if (user.find(':') == std::string_view::npos) {
      return fail(ErrorCode::kInvalidConfig,
                  fmt::format("the super user '{}' is not TYPE:NAME, such as User:admin", user));
    }
    users.emplace(user);
  }
  return users;
}

std::string describe(const AclDecision& decision) {
  switch (decision.by) {
    case DecidedBy::kSuperUser:
      return "it is a super user";
    case DecidedBy::kAcl:
      return fmt::format("the ACL says: {}", describe(*decision.acl));
    case DecidedBy::kNoMatchingAcl:
      return "no ACL allows it";
    case DecidedBy::kNoAcls:
      return fmt::format(
          "no ACL applies to this resource, and allow.everyone.if.no.acl.found is {}",
          decision.is_allowed);
    case DecidedBy::kReservedName:
      return "no user can be called '*', which stands for everybody";
  }
  return "";
}

/// The client to authorize; built once for each decision.
struct AclRules::Client {
  std::string_view principal;
  std::string_view host;
  std::optional<IpAddress> address;
  bool matches_networks;
};

AclRules::AclRules(std::shared_ptr<const Acls> acls, AccessPolicy policy)
    : acls_(std::move(acls)), policy_(std::move(policy)) {
  for (const Acl& acl : *acls_) add(acl);
}

void AclRules::update(std::shared_ptr<const Acls> acls) {
  if (acls == acls_) return;
  acls->changes_since(
      *acls_, [this](const Acl& acl) { remove(acl); }, [this](const Acl& acl) { add(acl); });
  acls_ = std::move(acls);
}

void AclRules::add(const Acl& acl) {
  const bool has_host = acl.host != kAnyName;
  if (has_host) ++acls_with_host_;
  const Rule rule{&acl, has_host ? parse_ip_address(acl.host) : std::nullopt,
                  parse_ip_network(acl.host)};
  OfType& rules = by_type_[acl.resource];
  const bool is_prefixed = acl.pattern == PatternType::kPrefixed;
  (is_prefixed ? rules.prefixed : rules.literal)[acl.name][acl.principal].insert(rule);
  rules.by_principal[acl.principal].insert(rule);
  if (is_prefixed) ++rules.prefix_lengths[acl.name.size()];
}

void AclRules::remove(const Acl& acl) {
  if (acl.host != kAnyName) --acls_with_host_;
  const auto remove_from = [&](Rules& rules) {
    std::set<Rule>& of_principal = rules.at(acl.principal);
    of_principal.erase({&acl, std::nullopt});
    if (of_principal.empty()) rules.erase(acl.principal);
  };
  OfType& rules = by_type_.at(acl.resource);
  const bool is_prefixed = acl.pattern == PatternType::kPrefixed;
  RulesByName& by_name = is_prefixed ? rules.prefixed : rules.literal;
  remove_from(by_name.at(acl.name));
  if (by_name.at(acl.name).empty()) by_name.erase(acl.name);
  remove_from(rules.by_principal);
  if (is_prefixed && --rules.prefix_lengths.at(acl.name.size()) == 0)
    rules.prefix_lengths.erase(acl.name.size());
}

const AclRules::OfType& AclRules::of_type(ResourceType type) const {
  static const OfType kNone{};
  const auto found = by_type_.find(type);
  return found == by_type_.end() ? kNone : found->second;
}

std::optional<AclDecision> AclRules::decide_by_principal(std::string_view principal) const {
  if (principal == kAnyPrincipal) return AclDecision{false, DecidedBy::kReservedName};
  if (policy_.super_users.contains(principal)) return AclDecision{true, DecidedBy::kSuperUser};
  return std::nullopt;
}

AclRules::Client AclRules::client(std::string_view principal, std::string_view host) const {
  return {principal, host, acls_with_host_ > 0 ? parse_ip_address(host) : std::nullopt,
          matches_networks_};
}

void AclRules::add_prefixes(const OfType& rules, std::string_view name, Candidates& to) {
  for (const auto& [length, count] : rules.prefix_lengths) {
    if (length > name.size()) continue;
    const auto found = rules.prefixed.find(name.substr(0, length));
    if (found != rules.prefixed.end()) to.push_back(&found->second);
  }
}

/// Returns all ACLs that apply to the resource with this name, for any principal.
AclRules::Candidates AclRules::for_resource(const OfType& rules, std::string_view name) {
  Candidates found;
  const auto add_literal = [&](std::string_view literal) {
    const auto place = rules.literal.find(literal);
    if (place != rules.literal.end()) found.push_back(&place->second);
  };
  add_literal(name);
  add_prefixes(rules, name, found);
  if (name != kAnyName) add_literal(kAnyName);
  return found;
}

/// Returns the ACLs that apply to every resource that `pattern` matches.
AclRules::Candidates AclRules::covering(const OfType& rules, const Acl& pattern) {
  Candidates found;
  if (!is_for_all(pattern)) {
    if (pattern.pattern == PatternType::kLiteral) return for_resource(rules, pattern.name);
    add_prefixes(rules, pattern.name, found);
  }
  const auto all = rules.literal.find(kAnyName);
  if (all != rules.literal.end()) found.push_back(&all->second);
  return found;
}

bool AclRules::fits(const Rule& rule, const Client& client, Operation operation) {
  const Acl& acl = *rule.acl;
  const bool is_in_network = client.matches_networks && rule.network && client.address &&
                             rule.network->contains(*client.address);
  const bool is_from_there = acl.host == kAnyName || is_in_network ||
                             (rule.host ? rule.host == client.address : acl.host == client.host);
  return is_from_there && covers(acl, operation);
}

const Acl* AclRules::find(const Candidates& candidates, const Client& client, Operation operation,
                          Permission permission) {
  for (const Rules* const rules : candidates) {
    for (const std::string_view principal : {client.principal, kAnyPrincipal}) {
      const auto found = rules->find(principal);
      if (found == rules->end()) continue;
      for (const Rule& rule : found->second) {
        if (rule.acl->permission == permission && fits(rule, client, operation)) return rule.acl;
      }
    }
  }
  return nullptr;
}

AclDecision AclRules::decide(std::string_view principal, std::string_view host, Operation operation,
                             ResourceType type, std::string_view name) const {
  if (const auto decided = decide_by_principal(principal)) return *decided;
  const Candidates candidates = for_resource(of_type(type), name);
  if (candidates.empty()) return {policy_.allow_without_acls, DecidedBy::kNoAcls};
  const Client asking = client(principal, host);
  if (const Acl* const acl = find(candidates, asking, operation, Permission::kDeny))
    return {false, DecidedBy::kAcl, acl};
  if (const Acl* const acl = find(candidates, asking, operation, Permission::kAllow))
    return {true, DecidedBy::kAcl, acl};
  return {false, DecidedBy::kNoMatchingAcl};
}

AclDecision AclRules::decide_any(std::string_view principal, std::string_view host,
                                 Operation operation, ResourceType type) const {
  if (const auto decided = decide_by_principal(principal)) return *decided;
  const OfType& rules = of_type(type);
  // Without a wildcard ACL there are always resource names to which no ACL applies.
  if (!rules.literal.contains(kAnyName) &&
      (policy_.allow_without_acls || rules.by_principal.empty()))
    return {policy_.allow_without_acls, DecidedBy::kNoAcls};
  const Client asking = client(principal, host);
  AclDecision denied;
  for (const std::string_view whose : {principal, kAnyPrincipal}) {
    const auto found = rules.by_principal.find(whose);
    if (found == rules.by_principal.end()) continue;
    for (const Rule& rule : found->second) {
      const Acl& acl = *rule.acl;
      if (acl.permission == Permission::kDeny || !fits(rule, asking, operation)) continue;
      const Acl* const denial = find(covering(rules, acl), asking, operation, Permission::kDeny);
      if (denial == nullptr) return {true, DecidedBy::kAcl, &acl};
      denied = {false, DecidedBy::kAcl, denial};
    }
  }
  return denied;
}

}  // namespace millrace::controller
