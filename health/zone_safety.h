#pragma once

#include <map>
#include <string>
#include <vector>

#include "health/cluster_snapshot.h"

namespace millrace::health {

/// Returns the voters that do not count towards a majority: voters that do not fetch, and voters
/// whose brokers are fenced (the quorum notices such a failure only later). The quorum leader is
/// never returned.
std::vector<NodeId> unavailable_voters(const ClusterSnapshot& cluster);

/// Selects how zone_safety() treats a partition with replication factor 1. With kCount, the
/// partition makes its rack unsafe to lose; with kIgnore, it is only counted in
/// UnsafePartitions::one_replica.
enum class SingleReplicas { kCount, kIgnore };

/// The partitions of one topic that would refuse writes after the loss of some rack.
struct UnsafePartitions {
  std::size_t one_replica = 0;  // only with SingleReplicas::kIgnore
  std::size_t too_few_in_sync = 0;
};

struct RackSafety {
  std::string rack;
  bool can_be_lost = false;
  std::string message;  // `can_be_lost` in words, with the reason

  friend bool operator==(const RackSafety&, const RackSafety&) = default;
};

struct ZoneSafety {
  std::vector<RackSafety> racks;                   // by name
  std::map<std::string, UnsafePartitions> topics;  // only topics with unsafe partitions
};

/// Returns, for each rack, whether the cluster would stay available if that rack were lost now.
/// While the quorum has no leader, no rack is safe to lose.
ZoneSafety zone_safety(const ClusterSnapshot& cluster, SingleReplicas single_replicas);

}  // namespace millrace::health
