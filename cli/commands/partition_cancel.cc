#include "cli/commands/commands.h"
#include "cli/commands/partition_choice.h"
#include "cli/placement/run_reassignments.h"

namespace millrace::cli {
namespace {

Outcome cancel_moves(Context& context) {
  const auto& invocation = context.invocation();
  if (invocation.arguments().empty() != invocation.has("--all")) {
    return Outcome::failed(
        usage_problem("partition cancel", "name the partitions: TOPIC, TOPIC PARTITION or --all",
                      "millrace partition moves shows the reassignments in progress"));
  }
  auto client = context.client();
  if (!client) return Outcome::failed(client.error());
  const auto placement = read_placement(**client);
  if (!placement) return Outcome::failed(placement.error());
  const auto chosen = chosen_partitions(invocation, *placement);
  if (!chosen) return Outcome::failed(chosen.error());
  std::vector<ReassignmentTarget> back;
  for (const auto& moving : placement->moving) {
    for (const auto& each : *chosen) {
      if (each.topic == moving.topic && each.partition == moving.partition)
        back.push_back({each.topic, each.partition, std::nullopt});
    }
  }
  Outcome outcome;
  if (back.empty()) {
    outcome.notes.emplace_back("none of these partitions is being reassigned");
    return outcome;
  }
  for (const auto& each : start_reassignments(**client, back, outcome.errors)) {
    outcome.items.push_back(
        {{"topic", each.topic}, {"partition", each.partition.value()}, {"result", "cancelled"}});
  }
  return outcome;
}

}  // namespace

Command partition_cancel_command() {
  return {
      .path = "partition cancel",
      .summary = "Cancel partition reassignments",
      .details = "The original replicas stay, and the replicas that were being added are removed.",
      .argument = {.name = "[TOPIC [PARTITION]]",
                   .text = "partitions whose reassignment to cancel",
                   .min = 0,
                   .max = 2,
                   .is_topic = true},
      .options = {{.names = "--all",
                   .text = "cancel every reassignment in progress",
                   .kind = ValueKind::kFlag}},
      .shape = {.fields = {{"topic", FieldType::kString, "topic"},
                           {"partition", FieldType::kInteger, "partition"},
                           {"result", FieldType::kString, "cancelled"}},
                .columns = {{"TOPIC", "topic"}, {"PARTITION", "partition"}, {"RESULT", "result"}},
                .name = "partition"},
      .examples = {{"millrace partition cancel orders 0", "one"},
                   {"millrace partition cancel --all", "every reassignment"}},
      .answer = cancel_moves,
  };
}

}  // namespace millrace::cli
