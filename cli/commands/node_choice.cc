#include "cli/commands/node_choice.h"

#include <algorithm>

#include "cli/commands/node_items.h"

namespace millrace::cli {

Option node_option(std::string text) {
  return {.names = "--node", .value = "N", .text = std::move(text), .kind = ValueKind::kInteger};
}

Answer<ChosenNodes> chosen_nodes(Context& context) {
  CLI_LET(client, context.client());
  CLI_LET(cluster, client->cluster_metadata());
  const auto only = context.invocation().integer("--node");
  std::vector<NodeId> ids;
  for (const auto& broker : cluster.brokers) {
    if (!only || *only == broker.node_id.value()) ids.push_back(broker.node_id);
  }
  if (ids.empty()) {
    return problem({ExitCode::kFailed, "BROKER_NOT_AVAILABLE", "--node",
                    only ? "node " + std::to_string(*only) + " does not exist, or is not active"
                         : "no node is active",
                    "millrace node list shows the nodes"});
  }
  std::sort(ids.begin(), ids.end());
  ChosenNodes chosen{client, std::move(cluster), std::move(ids)};
  const Brokers registered = only ? Brokers() : registered_brokers(*client).value_or(Brokers());
  for (const auto& node : registered.nodes) {
    if (node.fenced.value_or(false))
      chosen.notes.push_back("node " + to_string(node.id) + " is fenced, and was skipped");
  }
  return chosen;
}

}  // namespace millrace::cli
