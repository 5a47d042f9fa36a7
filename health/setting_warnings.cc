#include "health/setting_warnings.h"

#include <fmt/format.h>

namespace millrace::health {
namespace {

/// The nodes' files may have different settings.
std::set<std::string> names_on_any_node(const std::map<NodeId, NodeCondition>& nodes,
                                        std::vector<std::string> NodeCondition::* names) {
  std::set<std::string> all;
  for (const auto& [node, condition] : nodes)
    all.insert((condition.*names).begin(), (condition.*names).end());
  return all;
}

}  // namespace

HealthReasons pending_compression(const std::map<NodeId, NodeCondition>& nodes) {
  HealthReasons reasons;
  for (const std::string& topic : names_on_any_node(nodes, &NodeCondition::topics_to_recompress)) {
    reasons.push_back(
        {"compression_pending", "topic " + topic,
         fmt::format("the compression.type of {0} takes effect with millrace.version 5, and all "
                     "its consumers then need that codec; to keep batches as they come, run "
                     "millrace topic alter {0} -c compression.type=producer",
                     topic)});
  }
  return reasons;
}

HealthReasons unknown_client_racks(const std::map<NodeId, NodeCondition>& nodes) {
  HealthReasons reasons;
  for (const std::string& rack : names_on_any_node(nodes, &NodeCondition::unknown_racks)) {
    reasons.push_back(
        {"unknown_rack", "rack " + rack,
         fmt::format("millrace.client.racks names the rack '{}', which no node has, so its "
                     "consumers read from the leaders; write it as in the nodes' broker.rack",
                     rack)});
  }
  return reasons;
}

}  // namespace millrace::health
