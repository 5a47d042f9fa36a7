#pragma once

#include <cstddef>
#include <optional>

#include "health/cluster_snapshot.h"

namespace millrace::health {

struct OfflinePartitions {
  std::size_t all = 0;
  std::size_t replicated = 0;  // those with a replication factor above 1
};
/// Counts the partitions that have no leader.
OfflinePartitions count_offline_partitions(const ClusterSnapshot& cluster);

/// The smallest number of in-sync replicas above min.insync.replicas, among the topic's partitions
/// that `leader` leads. A partition without a spare replica would stay at 0 for ever, so it counts
/// only while its margin is negative. Nothing if no partition counts.
std::optional<int> isr_margin(const TopicState& topic, NodeId leader);

}  // namespace millrace::health
