#include "cli/commands/commands.h"
#include "cli/commands/node_conditions.h"
#include "cli/placement/carry_out.h"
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
  plan.level();
  const auto moves = plan.moves();
  auto how = carrying_of(context.invocation());
  if (!how.patience) how.patience = kDurationMax;
  how.awaited = placement->moving;
  auto outcome = carry_out(context, **client, *placement, moves, how);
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
          "After nodes joined. Replicas of a partition go to different racks, and every node gets "
          "as many replicas and leaders as the others, with as few moves as that takes, a few at a "
          "time. When it is interrupted, run it again: it goes on from there.",
      .options = carrying_options(),
      .shape = move_shape(),
      .examples = {{"millrace cluster rebalance --dry-run", "what would move"},
                   {"millrace cluster rebalance", "do it, and return when it is done"}},
      .answer = rebalance,
  };
}

}  // namespace millrace::cli
