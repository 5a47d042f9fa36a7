#include <fmt/format.h>

#include <algorithm>

#include "cli/commands/commands.h"
#include "cli/quota/quota_requests.h"

namespace millrace::cli {
namespace {

Answer<controller::QuotaChange> quota_change_in(const std::string& argument) {
  const std::size_t equals = argument.find('=');
  if (equals == std::string::npos) {
    return problem(usage_problem(argument,
                                 fmt::format("'{}' is not of the form KEY=VALUE", argument),
                                 "for example producer_byte_rate=10MB"));
  }
  return parse_quota_change(argument.substr(0, equals), argument.substr(equals + 1));
}

/// Refuses the spellings of ACLs, with which a quota would apply to nobody.
Answer<void> check_spelling(const controller::QuotaEntity& entity) {
  if (entity.user.name.starts_with("User:"))
    return problem(usage_problem("--user", "a quota names a user without User: in front"));
  for (const std::string& name : {entity.user.name, entity.client_id.name}) {
    if (name != "*" && name != "<default>") continue;
    return problem(usage_problem(name, name + " is no wildcard in a quota",
                                 "use --default-user or --default-client-id"));
  }
  return {};
}

/// Warns of the keys for which a quota of the default user hides that of a client id.
std::vector<std::string> hidden_quota_warnings(Client& client,
                                               const controller::QuotaAlteration& alteration) {
  if (alteration.entity.user.is_present()) return {};
  const auto defaults = describe_quotas(client, {controller::EntityPart::of(std::nullopt)}, true);
  std::vector<std::string> warnings;
  for (const auto& [key, value] : alteration.changes) {
    if (!defaults || std::ranges::count(*defaults, name_of(key), &QuotaItem::key) == 0) continue;
    warnings.push_back(fmt::format(
        "warning: the default user's {} applies first, so this one applies to nobody; add "
        "--default-user to this command",
        name_of(key)));
  }
  return warnings;
}

Answer<Outcome> set_quotas(Context& context) {
  const Invocation& invocation = context.invocation();
  CLI_LET(entity, chosen_entity(invocation));
  CLI_TRY(check_spelling(entity));
  controller::QuotaAlteration alteration{entity, {}};
  for (const std::string& argument : invocation.arguments()) {
    CLI_LET(change, quota_change_in(argument));
    alteration.changes.push_back(change);
  }
  CLI_TRY(check_alteration(alteration));
  CLI_LET(client, context.client());
  const bool is_trial = invocation.has("--dry-run");
  CLI_TRY(alter_quotas(*client, alteration, is_trial));
  Outcome outcome;
  outcome.notes = hidden_quota_warnings(*client, alteration);
  for (const auto& [key, value] : alteration.changes) {
    outcome.items.push_back(quota_json({entity, std::string(name_of(key)), value.value_or(0)},
                                       is_trial ? "would set" : "set"));
  }
  return outcome;
}

Answer<Outcome> list_quotas(Context& context) {
  CLI_LET(filter, chosen_entity(context.invocation()));
  CLI_LET(client, context.client());
  CLI_LET(quotas, describe_quotas(*client, filter, /*is_exact=*/false));
  Outcome outcome;
  for (const QuotaItem& quota : quotas) outcome.items.push_back(quota_json(quota, nullptr));
  return outcome;
}

Answer<Outcome> delete_quotas(Context& context) {
  const Invocation& invocation = context.invocation();
  const std::vector<std::string>& names = invocation.arguments();
  CLI_LET(entity, chosen_entity(invocation));
  controller::QuotaAlteration alteration{entity, {}};
  for (const std::string& name : names) {
    CLI_LET(key, quota_key_named(name));
    alteration.changes.push_back({key, std::nullopt});
  }
  CLI_TRY(check_alteration(alteration));
  CLI_LET(client, context.client());
  CLI_LET(quotas, describe_quotas(*client, entity, /*is_exact=*/true));
  const bool is_trial = invocation.has("--dry-run");
  Outcome outcome;
  for (const QuotaItem& quota : quotas) {
    if (!names.empty() && std::ranges::count(names, quota.key) == 0) continue;
    outcome.items.push_back(quota_json(quota, is_trial ? "would delete" : "deleted"));
    if (!names.empty()) continue;
    CLI_LET(key, quota_key_named(quota.key));
    alteration.changes.push_back({key, std::nullopt});
  }
  if (!outcome.items.empty()) {
    CLI_TRY(alter_quotas(*client, alteration, is_trial));
  } else if (!invocation.has("--if-exists")) {
    return problem({ExitCode::kFailed, "RESOURCE_NOT_FOUND", describe(entity),
                    fmt::format("{} has no such quota", describe(entity)),
                    "millrace quota list shows the quotas"});
  }
  return outcome;
}

std::vector<Option> entity_options_with(std::initializer_list<Option> more) {
  std::vector<Option> options = quota_entity_options();
  options.insert(options.end(), more);
  return options;
}

}  // namespace

Command quota_set_command() {
  return {
      .path = "quota set",
      .summary = "Limit what a user, a client id or an address may use on each node",
      .details =
          "A user, a client id, or both together can have producer_byte_rate and "
          "consumer_byte_rate (bytes per second, also as 10MB or 1GiB), request_percentage (100 is "
          "one thread) and controller_mutation_rate (partitions created or deleted per second). An "
          "address can have connection_creation_rate (per second). A client gets the most specific "
          "quota of each kind. A default quota gives each user, client id or address a quota of "
          "its own. Other quotas of the same entity stay.",
      .argument = {.name = "KEY=VALUE", .text = "the quotas to set", .min = 1, .max = -1},
      .options = entity_options_with({{.names = "--dry-run",
                                       .text = "check the quotas, set nothing",
                                       .kind = ValueKind::kFlag}}),
      .shape = quota_shape("set or would set"),
      .examples =
          {{"millrace quota set --user ann producer_byte_rate=10MB",
            "for all clients of ann together"},
           {"millrace quota set --default-user consumer_byte_rate=50MB request_percentage=50",
            "for each user"},
           {"millrace quota set --default-ip connection_creation_rate=50",
            "against clients that connect in a loop"}},
      .answer = or_failed<set_quotas>,
  };
}

Command quota_list_command() {
  return {
      .path = "quota list",
      .summary = "List the quotas",
      .details =
          "Lists all quotas, or those whose entity has the given parts. millrace quota top shows "
          "which of them applies to a client.",
      .options = quota_entity_options(),
      .shape = quota_shape(""),
      .examples = {{"millrace quota list", "all"},
                   {"millrace quota list --user ann", "those of ann, with any client id or none"}},
      .answer = or_failed<list_quotas>,
  };
}

Command quota_delete_command() {
  return {
      .path = "quota delete",
      .summary = "Delete quotas of a user, a client id or an address",
      .details =
          "Deletes the named quotas of exactly this entity, or all of them. A less specific quota "
          "may then apply to its clients.",
      .argument = {.name = "KEY", .text = "the quotas to delete; without any, all", .max = -1},
      .options = entity_options_with({{.names = "--if-exists",
                                       .text = "it is no error if there is nothing to delete",
                                       .kind = ValueKind::kFlag},
                                      {.names = "--dry-run",
                                       .text = "show which quotas would be deleted, delete nothing",
                                       .kind = ValueKind::kFlag}}),
      .shape = quota_shape("deleted or would delete"),
      .examples = {{"millrace quota delete --user ann producer_byte_rate", "one quota"},
                   {"millrace quota delete --default-ip", "all quotas of this entity"}},
      .answer = or_failed<delete_quotas>,
  };
}

}  // namespace millrace::cli
