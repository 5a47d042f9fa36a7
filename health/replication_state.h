#pragma once

#include <cstddef>
#include <optional>

#include "health/cluster_snapshot.h"

namespace millrace::health {

struct OfflinePartitions {
  std::size_t all = 0;
  std::size_t replicated = 0;  // offline partitions with a replication factor above 1
};
/// Counts the partitions that have no leader.
OfflinePartitions count_offline_partitions(const ClusterSnapshot& cluster);

/// Returns the smallest margin (ISR size minus min.insync.replicas) among the topic's partitions
/// that `leader` leads, or nullopt if no partition counts. A partition whose replication factor
/// does not exceed min.insync.replicas can never have a positive margin, so it counts only while
/// its margin is negative.
std::optional<int> isr_margin(const TopicState& topic, NodeId leader);

}  // namespace millrace::health
