#include "cli/commands/commands.h"
#include "cli/commands/node_conditions.h"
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
  return drain(context, **client, nodes, carrying_of(context.invocation()));
}

}  // namespace

Command node_drain_command() {
  return {
      .path = "node drain",
      .summary = "Move everything that nodes hold and lead to the others",
      .details =
          "Before nodes are taken away for good. Name all that will go at once, so that nothing "
          "moves twice. Where there is no other node for a replica it stays, and others lead.",
      .argument = {.name = "ID", .text = "nodes to empty", .min = 1, .max = -1},
      .options = carrying_options(),
      .shape = move_shape(),
      .examples = {{"millrace node drain 4 --wait 1h", "return when node 4 is empty"},
                   {"millrace node drain 4 5 6 --dry-run", "where everything would go"}},
      .answer = drain_nodes,
  };
}

}  // namespace millrace::cli
