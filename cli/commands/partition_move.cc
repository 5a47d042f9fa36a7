#include <fmt/format.h>

#include "cli/commands/commands.h"
#include "cli/commands/partition_choice.h"
#include "cli/placement/run_reassignments.h"
#include "cli/text/node_ids.h"

namespace millrace::cli {
namespace {

Outcome move_partition(Context& context) {
  const auto& invocation = context.invocation();
  const auto index = parse_partition(invocation.arguments().at(1));
  if (!index) return Outcome::failed(index.error());
  auto replicas = parse_node_ids("--replicas", invocation.text_or("--replicas", ""));
  if (!replicas) return Outcome::failed(replicas.error());
  auto client = context.client();
  if (!client) return Outcome::failed(client.error());
  const auto placement = read_placement(**client);
  if (!placement) return Outcome::failed(placement.error());
  const auto& topic = invocation.arguments().front();
  if (placement->find(topic, *index) == nullptr)
    return Outcome::failed(no_such_partition(topic, *index));
  for (const auto id : *replicas) {
    if (!placement->has_node(id)) return Outcome::failed(no_such_node(id));
  }
  ReassignOptions how = parse_reassign_options(invocation);
  for (const auto& each : placement->moving) {
    if (each.topic != topic || each.partition != *index) continue;
    if ((how.throttle || invocation.has("--wait")) &&
        placement->find(topic, *index)->replicas == *replicas) {
      how.awaited = {each};
      return run_reassignments(context, **client, *placement, {}, how);
    }
    return Outcome::failed(
        {ExitCode::kFailed, "REASSIGNMENT_IN_PROGRESS", topic,
         fmt::format("partition {} of {} is already being reassigned", index->value(), topic),
         "wait, or cancel the reassignment with millrace partition cancel"});
  }
  return run_reassignments(context, **client, *placement, {{topic, *index, std::move(*replicas)}},
                           how);
}

}  // namespace

Command partition_move_command() {
  auto options = reassign_flags();
  options.insert(options.begin(), {.names = "--replicas",
                                   .value = "ID,...",
                                   .text = "the target replicas, the preferred leader first",
                                   .required = true});
  return {
      .path = "partition move",
      .summary = "Move a partition to other nodes",
      .details =
          "New replicas are added first and catch up behind live traffic; when all are in sync the "
          "old ones leave. Clients keep working meanwhile.",
      .argument = {.name = "TOPIC PARTITION",
                   .text = "the partition to move",
                   .min = 2,
                   .max = 2,
                   .is_topic = true},
      .options = std::move(options),
      .shape = move_shape(),
      .examples = {{"millrace partition move orders 0 --replicas 4,5,6",
                    "start the reassignment and return"},
                   {"millrace partition move orders 0 --replicas 4,5,6 --wait 10m",
                    "return when it is done"}},
      .answer = move_partition,
  };
}

}  // namespace millrace::cli
