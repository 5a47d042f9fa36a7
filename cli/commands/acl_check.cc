#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <memory>
#include <optional>

#include "cli/commands/access_settings.h"
#include "cli/commands/acl_rules_view.h"
#include "cli/commands/commands.h"
#include "cli/commands/controller_acls.h"
#include "cli/context.h"
#include "cli/text/nearest.h"
#include "controller/metadata/acl_rules.h"

namespace millrace::cli {
namespace {

/// The access that the command line asks about.
struct AccessQuery {
  std::string principal;
  std::int8_t operation = 0;
  std::int8_t resource_type = 0;
  std::string resource_name;
  std::string host;
  bool networks_match = true;
};

Answer<std::int8_t> number_named(const std::vector<AclWord>& words, const std::string& text,
                                 const char* argument) {
  if (const auto number = number_of_word(words, text)) return *number;
  const auto known = all_words(words);
  return problem(usage_problem(
      argument, fmt::format("{} '{}': not one of {}", argument, text, fmt::join(known, ", ")),
      did_you_mean(text, known)));
}

/// The resource may be written as "topic orders", "topic:orders" or "cluster".
Answer<AccessQuery> parse_access_query(const Invocation& invocation) {
  const auto& words = invocation.arguments();
  AccessQuery query;
  query.principal = principal_named(words[0]);
  query.host = invocation.text_or("--host", "*");
  if (query.host != "*" && !parse_ip_address(query.host))
    return problem(usage_problem("--host", fmt::format("--host '{}' is no IP address", query.host),
                                 "nodes identify clients by IP address, not by host name"));
  const auto operation = number_named(operation_words(), words[1], "OPERATION");
  if (!operation) return problem(operation.error());
  query.operation = *operation;
  const auto colon = words.size() == 3 ? words[2].find(':') : std::string::npos;
  const auto type = number_named(resource_words(), words[2].substr(0, colon), "RESOURCE");
  if (!type) return problem(type.error());
  query.resource_type = *type;
  if (words.size() == 4) query.resource_name = words[3];
  if (colon != std::string::npos) query.resource_name = words[2].substr(colon + 1);
  const bool is_cluster = *type == static_cast<std::int8_t>(controller::ResourceType::kCluster);
  if (is_cluster) query.resource_name = controller::kClusterResource;
  if (!query.resource_name.empty()) return query;
  return problem(
      usage_problem("RESOURCE", fmt::format("the name of the {} is missing", words[2]),
                    fmt::format("millrace acl check {} {} {} NAME", words[0], words[1], words[2])));
}

/// Returns every ACL that applies to the resource, including prefixed and wildcard ACLs.
Answer<std::vector<AclEntry>> applicable_acls(Client& client, const AccessQuery& query) {
  constexpr std::int8_t kMatchPattern = 2;
  auto filter = any_acl();
  filter.resource_type_filter = query.resource_type;
  filter.resource_name_filter = query.resource_name;
  filter.pattern_type_filter = kMatchPattern;
  return find_acls(client, {filter});
}

AclEntry entry_of(const controller::Acl& acl) {
  return {static_cast<std::int8_t>(acl.resource),
          acl.name,
          static_cast<std::int8_t>(acl.pattern),
          acl.principal,
          acl.host,
          static_cast<std::int8_t>(acl.operation),
          static_cast<std::int8_t>(acl.permission)};
}

/// The authorization decision of one node.
struct Verdict {
  bool is_allowed = false;
  std::string reason;
  std::optional<AclEntry> acl;

  friend bool operator==(const Verdict&, const Verdict&) = default;
};

Answer<Verdict> judge(const AccessQuery& query, const AccessSettings& settings,
                      const std::shared_ptr<const controller::Acls>& acls) {
  if (settings.authorizer.empty())
    return Verdict{true, "without authorizer.class.name everybody may do everything", std::nullopt};
  auto super_users = controller::parse_super_users(settings.super_users);
  if (!super_users) {
    return problem({ExitCode::kFailed, "INVALID_CONFIG", "super.users",
                    "a node has super.users that cannot be read: " + super_users.error().message,
                    ""});
  }
  controller::AclRules rules(acls, {std::move(*super_users), settings.is_open});
  rules.set_matches_networks(query.networks_match);
  const auto decision =
      rules.decide(query.principal, query.host, static_cast<controller::Operation>(query.operation),
                   static_cast<controller::ResourceType>(query.resource_type), query.resource_name);
  Verdict verdict{decision.is_allowed, controller::describe(decision), std::nullopt};
  if (decision.acl != nullptr) verdict.acl = entry_of(*decision.acl);
  return verdict;
}

std::string flags_for(const AccessQuery& query) {
  const auto type = word_of(resource_words(), query.resource_type);
  if (type == "cluster") return "--cluster";
  return fmt::format("--{} '{}'", type == "user" ? "user-principal" : type, query.resource_name);
}

/// The hint after a denial: how to delete the deny ACL, or which ACL to add.
std::string advice_for(const AccessQuery& query, const Verdict& verdict) {
  if (!query.principal.starts_with("User:"))
    return fmt::format(
        "no client has that principal; for a user whose name has a colon, write 'User:{}'",
        query.principal);
  const auto operation = word_of(operation_words(), query.operation);
  if (verdict.acl) return "that deny ACL overrides every allow ACL; millrace acl delete removes it";
  return fmt::format(
      "this would allow it: millrace acl create --allow-principal '{}' --operation {} {}",
      query.principal, operation, flags_for(query));
}

Json verdict_json(const AccessQuery& query, const Verdict& verdict) {
  return {{"allowed", verdict.is_allowed},
          {"principal", query.principal},
          {"operation", word_of(operation_words(), query.operation)},
          {"resource_type", word_of(resource_words(), query.resource_type)},
          {"resource_name", query.resource_name},
          {"host", query.host},
          {"reason", verdict.reason},
          {"rule", verdict.acl ? Json(acl_sentence(*verdict.acl)) : Json()}};
}

/// Adds a note for each node whose settings lead to a different decision than `first`.
Answer<void> compare_nodes(const AccessQuery& query, const std::map<NodeId, AccessSettings>& nodes,
                           const std::shared_ptr<const controller::Acls>& acls,
                           const Verdict& first, Outcome& outcome) {
  for (const auto& [id, settings] : nodes) {
    const auto verdict = judge(query, settings, acls);
    if (!verdict) return problem(verdict.error());
    if (verdict->is_allowed == first.is_allowed) continue;
    outcome.notes.push_back(
        fmt::format("node {} decides differently because of its own settings: {}", to_string(id),
                    verdict->reason));
  }
  return {};
}

Outcome verdict_outcome(const AccessQuery& query, const Verdict& verdict) {
  Outcome outcome;
  outcome.items.push_back(verdict_json(query, verdict));
  const auto target =
      fmt::format("{} {} on {} {}", query.principal, word_of(operation_words(), query.operation),
                  word_of(resource_words(), query.resource_type), query.resource_name);
  if (verdict.is_allowed) {
    outcome.notes.push_back(fmt::format("{}: allowed; {}", target, verdict.reason));
  } else {
    outcome.errors.push_back({ExitCode::kFailed, "DENIED", query.principal,
                              fmt::format("{}: denied; {}", target, verdict.reason),
                              advice_for(query, verdict)});
  }
  return outcome;
}

Outcome check_access(Context& context) {
  auto query = parse_access_query(context.invocation());
  if (!query) return Outcome::failed(query.error());
  auto client = context.client();
  if (!client) return Outcome::failed(client.error());
  const auto metadata = (*client)->cluster_metadata();
  if (!metadata) return Outcome::failed(metadata.error());
  const auto nodes = read_access_settings(**client, *metadata);
  if (nodes.empty()) {
    return Outcome::failed({ExitCode::kFailed, "CLUSTER_AUTHORIZATION_FAILED", "",
                            "no node reports its authorizer.class.name",
                            "that needs describe-configs on the cluster"});
  }
  const bool is_guarded = std::any_of(
      nodes.begin(), nodes.end(), [](const auto& node) { return !node.second.authorizer.empty(); });
  std::vector<AclEntry> found;
  if (is_guarded) {
    auto acls = applicable_acls(**client, *query);
    if (!acls) return Outcome::failed(acls.error());
    found = std::move(*acls);
  }
  if (std::ranges::any_of(
          found, [](const AclEntry& acl) { return parse_ip_network(acl.host).has_value(); })) {
    const auto matches = networks_match(**client);
    if (!matches) return Outcome::failed(matches.error());
    query->networks_match = *matches;
  }
  const auto acls = to_controller_acls(found);
  const auto first = judge(*query, nodes.begin()->second, acls);
  if (!first) return Outcome::failed(first.error());
  auto outcome = verdict_outcome(*query, *first);
  if (auto compared = compare_nodes(*query, nodes, acls, *first, outcome); !compared)
    return Outcome::failed(compared.error());
  const bool has_hosts =
      std::any_of(found.begin(), found.end(), [](const AclEntry& acl) { return acl.host != "*"; });
  if (has_hosts && query->host == "*") {
    outcome.notes.emplace_back(
        "ACLs for specific addresses and networks were ignored: --host ADDRESS checks one address");
  }
  return outcome;
}

}  // namespace

Command acl_check_command() {
  return {
      .path = "acl check",
      .summary = "Check whether a user is authorized, and by which ACL",
      .details =
          "Decides as the nodes do, from the cluster's ACLs and the nodes' settings "
          "authorizer.class.name, super.users and allow.everyone.if.no.acl.found. OPERATION is one "
          "of the operations of acl create. RESOURCE is the type and the name: topic orders, group "
          "billing, or cluster. Exits with 0 if the access is allowed and with 1 if it is denied.",
      .argument = {.name = "USER OPERATION RESOURCE",
                   .text = "the user, the operation and the resource to check",
                   .min = 3,
                   .max = 4},
      .options =
          {{.names = "--host",
            .value = "ADDRESS",
            .text =
                "the client's address; without it, ACLs for addresses and networks are ignored"}},
      .shape = {.fields = {{"allowed", FieldType::kBoolean, "whether the access is allowed"},
                           {"principal", FieldType::kString, "the user, as User:NAME"},
                           {"operation", FieldType::kString, "the operation"},
                           {"resource_type", FieldType::kString, "topic, group and so on"},
                           {"resource_name", FieldType::kString, "name of the resource"},
                           {"host", FieldType::kString, "the client's address; * without --host"},
                           {"reason", FieldType::kString, "reason for the decision"},
                           {"rule", FieldType::kString, "the ACL that decides; null for none",
                            true}},
                .columns = {{"ALLOWED", "allowed"},
                            {"PRINCIPAL", "principal"},
                            {"OPERATION", "operation"},
                            {"RESOURCE", "resource_type"},
                            {"NAME", "resource_name"},
                            {"HOST", "host"},
                            {"REASON", "reason"},
                            {"RULE", "rule"}},
                .name = "allowed",
                .silent_table = true},
      .examples = {{"millrace acl check ann read topic orders", "may ann read it?"},
                   {"millrace acl check User:ann alter cluster --host 10.0.0.9",
                    "may she create users from there?"}},
      .answer = check_access,
  };
}

}  // namespace millrace::cli
