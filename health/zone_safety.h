#pragma once

#include <map>
#include <string>
#include <vector>

#include "health/cluster_snapshot.h"

namespace millrace::health {

/// The voters that cannot be counted on for a majority: those that do not fetch, and those whose
/// brokers are fenced, which the quorum notices only later. A voter in the role of leader counts.
std::vector<NodeId> unavailable_voters(const ClusterSnapshot& cluster);

/// Whether a partition with one replica makes its rack unsafe to lose.
enum class SingleReplicas { kCount, kIgnore };

/// The partitions of one topic that would refuse writes after the loss of some rack.
struct UnsafePartitions {
  std::size_t one_replica = 0;  // only with SingleReplicas::kIgnore
  std::size_t too_few_in_sync = 0;
};

struct RackSafety {
  std::string rack;
  bool can_be_lost = false;
  std::string message;  // the same in words, with the reason

  friend bool operator==(const RackSafety&, const RackSafety&) = default;
};

struct ZoneSafety {
  std::vector<RackSafety> racks;                   // by name
  std::map<std::string, UnsafePartitions> topics;  // only those that have any
};

/// Whether the cluster could lose each rack now. Without a quorum leader it could lose none.
ZoneSafety zone_safety(const ClusterSnapshot& cluster, SingleReplicas single_replicas);

}  // namespace millrace::health
