#include "cli/apply/access_guard.h"

#include <fmt/format.h>

#include <algorithm>

#include "cli/commands/controller_acls.h"

namespace millrace::cli {

namespace {

/// A name that no ACL has: it stands for all other users or resources.
constexpr std::string_view kUnlistedName{"\0", 1};

std::string unlisted_principal() {
  return fmt::format("User:{}", kUnlistedName);
}

struct NeededRight {
  controller::Operation operation;
  std::string topic{};  // empty: the cluster
};

std::vector<NeededRight> rights_needed_for(const ApplyPlan& plan, const ClusterSpec& spec) {
  using controller::Operation;
  std::vector<NeededRight> rights{{Operation::kAlter}, {Operation::kDescribe}};
  if (spec.quotas) rights.push_back({Operation::kDescribeConfigs});
  if (!plan.quotas.empty()) rights.push_back({Operation::kAlterConfigs});
  for (const auto& [name, topic] : spec.topics) {
    rights.push_back({Operation::kDescribe, name});
    rights.push_back({Operation::kDescribeConfigs, name});
  }
  for (const PlannedTopic& topic : plan.topics) {
    if (topic.is_new()) {
      rights.push_back({Operation::kCreate, topic.name});
      continue;
    }
    if (topic.partitions) rights.push_back({Operation::kAlter, topic.name});
    if (!topic.configs.empty()) rights.push_back({Operation::kAlterConfigs, topic.name});
  }
  return rights;
}

struct PossibleCaller {
  std::string principal;
  std::string host;

  [[nodiscard]] bool has(const NeededRight& right, const controller::AclRules& rules) const {
    const auto allows = [&](controller::ResourceType type, std::string_view name) {
      return rules.decide(principal, host, right.operation, type, name).is_allowed;
    };
    if (!right.topic.empty() && allows(controller::ResourceType::kTopic, right.topic)) return true;
    return (right.topic.empty() || right.operation == controller::Operation::kCreate) &&
           allows(controller::ResourceType::kCluster, controller::kClusterResource);
  }
};

std::string address_text_of(const IpAddress& address) {
  std::string text;
  for (std::size_t i = 0; i < address.bytes.size(); i += 2)
    text +=
        fmt::format("{}{:02x}{:02x}", i == 0 ? "" : ":", address.bytes[i], address.bytes[i + 1]);
  return canonical_ip_address(text).value_or(text);
}

/// Adds the first address that an ACL's host matches, and the first one after its range. Decisions
/// change only at these addresses, so they stand for all others.
void add_boundary_addresses(const std::string& host, std::set<std::string>& addresses) {
  constexpr std::size_t kAddressBits = 128;
  auto network = parse_ip_network(host);
  if (const auto single = parse_ip_address(host)) network = IpNetwork{*single, kAddressBits};
  if (!network) return;
  IpAddress first = network->address;
  IpAddress end = first;
  for (std::size_t bit = network->prefix_bits; bit < kAddressBits; ++bit) {
    first.bytes[bit / 8] &= static_cast<std::uint8_t>(~(0x80U >> (bit % 8)));
    end.bytes[bit / 8] |= static_cast<std::uint8_t>(0x80U >> (bit % 8));
  }
  for (auto byte = end.bytes.rbegin(); byte != end.bytes.rend(); ++byte) {
    if (++*byte != 0) break;
  }
  addresses.insert({first.zone.empty() ? address_text_of(first) : host, address_text_of(end)});
}

/// Returns one caller for each kind that both `acls` and `options` leave possible.
std::vector<PossibleCaller> possible_callers(const std::vector<AclEntry>& acls,
                                             const ApplyOptions& options) {
  std::map<std::string, std::set<std::string>> hosts{
      {options.principal.value_or(unlisted_principal()), {}}};
  std::set<std::string> shared_hosts{"*"};
  for (const AclEntry& acl : acls) {
    if (acl.principal == controller::kAnyPrincipal) {
      add_boundary_addresses(acl.host, shared_hosts);
    } else if (!options.principal || acl.principal == options.principal) {
      add_boundary_addresses(acl.host, hosts[acl.principal]);
    }
  }
  std::vector<PossibleCaller> callers;
  for (auto& [principal, addresses] : hosts) {
    addresses.insert(shared_hosts.begin(), shared_hosts.end());
    if (options.host) addresses = {*options.host};
    for (const std::string& address : addresses) callers.push_back({principal, address});
  }
  return callers;
}

Problem lockout_problem(const PossibleCaller& caller, const NeededRight& right,
                        const ApplyOptions& options, bool is_millrace) {
  const std::string who =
      caller.principal == unlisted_principal() ? "a user whom no ACL names" : caller.principal;
  std::string hint = "allow that in the file";
  if (!is_millrace) hint += "; if you are in super.users, give --super-user";
  if (!options.principal) hint += "; if you are another user, give --principal";
  if (!options.host) hint += "; if it stays allowed from your address, give --host";
  return {ExitCode::kFailed, "LOCKOUT", who,
          fmt::format("the ACLs would lock you out: {}{} would lose {} on {}", who,
                      caller.host == "*" ? "" : " from " + caller.host,
                      word_of(operation_words(), static_cast<std::int8_t>(right.operation)),
                      right.topic.empty() ? "the cluster" : "topic " + right.topic),
          hint};
}

/// Checks a resource that the pattern of `acl` matches, and that no narrower pattern does.
Answer<void> check_stays_closed(const AclEntry& acl, const controller::AclRules& before,
                                const controller::AclRules& after) {
  const bool is_prefix = acl.pattern_type != kLiteralPattern && !is_cluster_acl(acl);
  const std::string name = acl.resource_name + std::string(is_prefix ? kUnlistedName : "");
  for (const AclWord& operation : operation_words()) {
    const auto decide = [&](const controller::AclRules& rules) {
      return rules.decide(unlisted_principal(), "*",
                          static_cast<controller::Operation>(operation.number),
                          static_cast<controller::ResourceType>(acl.resource_type), name);
    };
    const controller::AclDecision decision = decide(after);
    if (!decision.is_allowed || decide(before).is_allowed) continue;
    return problem({ExitCode::kFailed, "OPENS_RESOURCE", acl.resource_name,
                    fmt::format("--prune would open {} {}{} to everyone: {}",
                                word_of(resource_words(), acl.resource_type), acl.resource_name,
                                is_prefix ? "..." : "",
                                decision.acl != nullptr
                                    ? fmt::format("no ACL would deny {} any more", operation.word)
                                    : "it would have no ACL, and allow.everyone.if.no.acl.found is "
                                      "true or cannot be read"),
                    "keep an ACL for it in the file, or remove its ACLs with millrace acl delete"});
  }
  return {};
}

}  // namespace

Answer<void> check_access_changes(const ApplyPlan& plan, const ClusterSpec& spec,
                                  const LiveCluster& live, const ApplyOptions& options) {
  if (plan.added_acls.empty() && plan.removed_acls.empty()) return {};
  const std::set<AclEntry> removed(plan.removed_acls.begin(), plan.removed_acls.end());
  const std::vector<AclEntry> existing(live.acls->begin(), live.acls->end());
  std::vector<AclEntry> all = existing;
  all.insert(all.end(), plan.added_acls.begin(), plan.added_acls.end());
  std::vector<AclEntry> remaining = all;
  std::erase_if(remaining, [&](const AclEntry& acl) { return removed.contains(acl); });
  const auto rights = rights_needed_for(plan, spec);
  std::vector<PossibleCaller> callers;
  if (live.is_millrace || !options.is_kafka_super_user) callers = possible_callers(all, options);

  for (const controller::AccessPolicy& policy : live.policies) {
    controller::AclRules before(to_controller_acls(existing), policy);
    controller::AclRules before_pruning(to_controller_acls(all), policy);
    controller::AclRules after(to_controller_acls(remaining), policy);
    for (auto* rules : {&before, &before_pruning, &after})
      rules->set_matches_networks(live.networks_match);
    for (const PossibleCaller& caller : callers) {
      // A caller that changes ACLs without this right is a super user, which Kafka does not report.
      if (!caller.has({controller::Operation::kAlter}, before)) continue;
      for (const NeededRight& right : rights) {
        if (!caller.has(right, after) && caller.has(right, before))
          return problem(lockout_problem(caller, right, options, live.is_millrace));
      }
    }
    for (const AclEntry& acl : all) {
      if (removed.contains(acl) || acl.principal == controller::kAnyPrincipal)
        CLI_TRY(check_stays_closed(acl, before_pruning, after));
    }
  }
  return {};
}

}  // namespace millrace::cli
