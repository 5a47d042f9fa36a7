#include "health/replication_state.h"

#include <algorithm>

namespace millrace::health {

OfflinePartitions count_offline_partitions(const ClusterSnapshot& cluster) {
  OfflinePartitions offline;
  for (const auto& topic : cluster.topics) {
    for (const auto& partition : topic.partitions) {
      if (partition.leader != kNoNode) continue;
      ++offline.all;
      if (partition.replication_factor > 1) ++offline.replicated;
    }
  }
  return offline;
}

std::optional<int> isr_margin(const TopicState& topic, NodeId leader) {
  std::optional<int> least;
  for (const auto& partition : topic.partitions) {
    const int margin = static_cast<int>(partition.isr.size()) - partition.min_isr;
    const bool counts = margin < 0 || partition.replication_factor > partition.min_isr;
    if (partition.leader == leader && counts) least = std::min(least.value_or(margin), margin);
  }
  return least;
}

}  // namespace millrace::health
