#include <algorithm>

#include "cli/commands/commands.h"
#include "cli/commands/node_items.h"
#include "cli/context.h"
#include "cli/placement/cluster_placement.h"
#include "cli/text/node_ids.h"

namespace millrace::cli {
namespace {

Answer<std::vector<NodeId>> ids_of(const Invocation& invocation) {
  std::vector<NodeId> ids;
  for (const auto& text : invocation.arguments()) {
    const auto id = parse_node_id("ID", text);
    if (!id) return problem(id.error());
    ids.push_back(*id);
  }
  return ids;
}

Outcome describe_nodes(Context& context) {
  const auto ids = ids_of(context.invocation());
  if (!ids) return Outcome::failed(ids.error());
  auto client = context.client();
  if (!client) return Outcome::failed(client.error());
  Outcome outcome;
  const auto nodes = all_nodes(**client, outcome.notes);
  if (!nodes) return Outcome::failed(nodes.error());
  for (const auto id : *ids) {
    const auto found =
        std::find_if(nodes->begin(), nodes->end(), [&](const auto& node) { return node.id == id; });
    if (found != nodes->end()) {
      outcome.items.push_back(node_json(*found));
    } else {
      outcome.errors.push_back(no_such_node(id));
    }
  }
  return outcome;
}

}  // namespace

Command node_describe_command() {
  return {
      .path = "node describe",
      .summary = "Show the roles and partition counts of given nodes",
      .details = "Shows the same as millrace node list, for the nodes named.",
      .argument = {.name = "ID", .text = "nodes to show", .min = 1, .max = -1},
      .shape = node_shape(),
      .examples = {{"millrace node describe 2", "one node"},
                   {"millrace node describe 2 -o wide", "with its directory"}},
      .answer = describe_nodes,
  };
}

}  // namespace millrace::cli
