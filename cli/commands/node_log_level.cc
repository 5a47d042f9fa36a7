#include <absl/strings/ascii.h>
#include <fmt/format.h>

#include "cli/commands/commands.h"
#include "cli/commands/config_requests.h"
#include "cli/commands/node_choice.h"

namespace millrace::cli {
namespace {

Answer<std::vector<DescribedConfig>> levels_after(const ChosenNodes& nodes, NodeId id,
                                                  const std::vector<ConfigChange>& changes) {
  CLI_LET(node, nodes.client->advertised_node(nodes.cluster, id));
  const ConfigResource loggers{kLoggerResource, to_string(id)};
  if (!changes.empty()) CLI_TRY(change_configs(*node, loggers, changes, false));
  return describe_configs(*node, loggers);
}

Answer<Outcome> set_log_levels(Context& context) {
  CLI_LET(changes, parse_config_changes(context.invocation().arguments()));
  for (auto& change : changes) {
    change.value = absl::AsciiStrToUpper(change.value.value_or(""));
    if (change.value == "DEFAULT") change.value.reset();
  }
  CLI_LET(nodes, chosen_nodes(context));
  Outcome outcome{.notes = nodes.notes};
  for (const NodeId id : nodes.ids) {
    const auto levels = levels_after(nodes, id, changes);
    if (!levels) {
      outcome.errors.push_back(levels.error());
      continue;
    }
    for (const auto& each : *levels)
      outcome.items.push_back({{"node_id", id.value()},
                               {"logger", each.name},
                               {"level", absl::AsciiStrToLower(each.value.value_or(""))}});
  }
  return outcome;
}

}  // namespace

Command node_log_level_command() {
  return {
      .path = "node log-level",
      .summary = "Show or change the log levels of nodes",
      .details =
          "Levels are debug, info, warn and error; default makes a logger follow the root logger "
          "again. Levels last until the node stops; millrace config set millrace.log.level=LEVEL "
          "persists across restarts.",
      .argument = {.name = "LOGGER=LEVEL",
                   .text = "levels to set; without any they are shown",
                   .max = -1},
      .options = {node_option("only this node")},
      .shape = {.fields = {{"node_id", FieldType::kInteger, "the node"},
                           {"logger", FieldType::kString, "a component of the node, or root"},
                           {"level", FieldType::kString, "current level"}},
                .columns = {{"NODE", "node_id"}, {"LOGGER", "logger"}, {"LEVEL", "level"}},
                .name = "logger"},
      .examples = {{"millrace node log-level clients=debug --node 1", "log each connection"},
                   {"millrace node log-level clients=default", "stop logging them"}},
      .answer = or_failed<set_log_levels>,
  };
}

}  // namespace millrace::cli
