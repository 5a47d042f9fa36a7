#include "cli/commands/node_choice.h"

#include <algorithm>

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
                    only ? "node " + std::to_string(*only) + " is not there, or does not serve"
                         : "no node serves",
                    "millrace node list shows the nodes"});
  }
  std::sort(ids.begin(), ids.end());
  return ChosenNodes{client, std::move(cluster), std::move(ids)};
}

}  // namespace millrace::cli
