#include "cli/commands/offline_logs.h"

#include <algorithm>
#include <set>

namespace millrace::cli {
namespace {

using kafka::MetadataResponse;

std::set<NodeId> leaders_in(const MetadataResponse& metadata) {
  std::set<NodeId> leaders;
  for (const auto& topic : metadata.topics) {
    for (const auto& partition : topic.partitions) {
      if (partition.leader_id != kNoNode) leaders.insert(partition.leader_id);
    }
  }
  return leaders;
}

/// `told` is what `leader` itself says.
void add_offline(const MetadataResponse& told, NodeId leader, std::vector<OfflineLog>& found) {
  for (const auto& topic : told.topics) {
    for (const auto& partition : topic.partitions) {
      const auto& offline = partition.offline_replicas;
      const bool is_offline = std::find(offline.begin(), offline.end(), leader) != offline.end();
      if (partition.leader_id == leader && is_offline)
        found.push_back({topic.name.value_or(""), partition.partition_index, leader});
    }
  }
}

}  // namespace

OfflineLogs find_offline_logs(Client& client, const MetadataResponse& metadata,
                              const std::set<NodeId>& skipped) {
  OfflineLogs logs;
  for (const NodeId leader : leaders_in(metadata)) {
    if (skipped.contains(leader)) continue;
    const auto node = client.advertised_node(metadata, leader);
    const auto told = node ? (*node)->ask<MetadataResponse>(all_topics)
                           : Answer<MetadataResponse>(problem(node.error()));
    if (told) {
      add_offline(*told, leader, logs.found);
    } else {
      logs.unreachable.emplace(leader, told.error().message);
    }
  }
  return logs;
}

}  // namespace millrace::cli
