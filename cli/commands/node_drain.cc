#include "cli/commands/commands.h"
#include "cli/commands/node_conditions.h"
#include "cli/commands/node_flags.h"
#include "cli/placement/drain.h"
#include "cli/text/node_ids.h"

namespace millrace::cli {
namespace {

Outcome drain_nodes(Context& context) {
  std::vector<NodeId> nodes;
  for (const auto& text : context.invocation().arguments()) {
    const auto id = parse_node_id("ID", text);
    if (!id) return Outcome::failed(id.error());
    nodes.push_back(*id);
  }
  auto client = context.client();
  if (!client) return Outcome::failed(client.error());
  if (auto seen = check_sees_all_topics(**client); !seen) return Outcome::failed(seen.error());
  if (context.invocation().has("--cordon")) {
    auto cordoned = cordon_nodes(**client, nodes, true);
    if (cordoned && !context.invocation().has("--dry-run"))
      cordoned = cordon_nodes(**client, nodes, false);
    if (!cordoned) return Outcome::failed(cordoned.error());
  }
  Outcome outcome = drain(context, **client, nodes, parse_reassign_options(context.invocation()));
  if (context.invocation().has("--cordon") && !context.invocation().has("--dry-run"))
    outcome.notes.emplace_back("the named nodes get no new replicas until millrace node uncordon");
  return outcome;
}

}  // namespace

Command node_drain_command() {
  auto options = reassign_flags();
  options.push_back(
      {.names = "--cordon",
       .text =
           "also keep new replicas off the nodes, until millrace node uncordon or their removal",
       .kind = ValueKind::kFlag});
  return {
      .path = "node drain",
      .summary = "Move all replicas and leaderships off nodes",
      .details =
          "Use it before removing nodes permanently. Name all of them at once, so that no replica "
          "is reassigned twice. A replica that no other node can take stays, and another replica "
          "becomes the leader.",
      .argument = {.name = "ID", .text = "nodes to empty", .min = 1, .max = -1},
      .options = std::move(options),
      .shape = move_shape(),
      .examples = {{"millrace node drain 4 --wait 1h", "return when node 4 is empty"},
                   {"millrace node drain 4 5 6 --dry-run", "where everything would go"}},
      .answer = drain_nodes,
  };
}

}  // namespace millrace::cli
