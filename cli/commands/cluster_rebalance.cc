#include "cli/commands/commands.h"
#include "cli/commands/node_conditions.h"
#include "cli/placement/run_reassignments.h"
#include "cli/text/duration.h"

namespace millrace::cli {
namespace {

Outcome rebalance(Context& context) {
  auto client = context.client();
  if (!client) return Outcome::failed(client.error());
  if (auto seen = check_sees_all_topics(**client); !seen) return Outcome::failed(seen.error());
  const auto placement = read_placement(**client);
  if (!placement) return Outcome::failed(placement.error());
  controller::ReplicaPlan plan(placement->hosts, placement->partitions);
  plan.balance();
  const auto moves = plan.moves();
  auto how = parse_reassign_options(context.invocation());
  if (!how.timeout) how.timeout = kDurationMax;
  how.awaited = placement->moving;
  auto outcome = run_reassignments(context, **client, *placement, moves, how);
  if (outcome.items.empty() && outcome.errors.empty())
    outcome.notes.emplace_back("every node has its share: nothing has to move");
  return outcome;
}

}  // namespace

Command cluster_rebalance_command() {
  return {
      .path = "cluster rebalance",
      .summary = "Spread partitions and leaders over the nodes again",
      .details =
          "Use it after adding nodes. Replicas of a partition go to different racks, and every "
          "node gets as many replicas and leaders as the others, with as few reassignments as "
          "possible, a few at a time. If the command is interrupted, run it again to continue.",
      .options = reassign_flags(),
      .shape = move_shape(),
      .examples = {{"millrace cluster rebalance --dry-run", "what would move"},
                   {"millrace cluster rebalance", "rebalance, and wait until it is complete"}},
      .answer = rebalance,
  };
}

}  // namespace millrace::cli
