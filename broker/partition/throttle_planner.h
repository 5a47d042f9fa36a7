#pragma once

#include <compare>
#include <map>
#include <utility>
#include <vector>

#include "base/settings/settings.h"
#include "base/settings/throttled_replicas.h"
#include "broker/ports.h"
#include "broker/replica_throttles.h"
#include "controller/metadata/image.h"

namespace millrace::broker {

/// The throttled replicas on one follower to which the same limits apply. They share one rate.
struct ThrottleGroup {
  NodeId follower;
  bool has_leader_limit = false;
  bool has_follower_limit = false;
  std::int64_t reassignment_throttle = 0;

  friend auto operator<=>(const ThrottleGroup&, const ThrottleGroup&) = default;
};

/// The rates at which one shard may send to replicas that catch up.
struct ThrottlePlan {
  std::map<ThrottleGroup, double> bytes_per_second;
  std::map<std::pair<TopicPartitionId, NodeId>, ThrottleGroup> groups;  // by partition and follower
};

/// Divides the replication throttles of all nodes (KIP-73) among the replicas that catch up. A
/// follower's rate is a sum over all its leaders, and a leader's over all its shards. Each shard
/// computes the same division from the metadata, so that none has to coordinate with another: a
/// replica gets an equal share of its leader's rate or of its follower's, whichever is less. Owned
/// by the Shard.
class ThrottlePlanner {
 public:
  /// `node_settings` outlives the planner.
  ThrottlePlanner(NodeId self, ShardIndex shard, std::size_t shard_count,
                  const Settings& node_settings);

  /// To be called for every image, with the topics that have changed since the last one.
  ThrottlePlan plan(const controller::MetadataImage& image,
                    const std::vector<controller::TopicChange>& changes);

 private:
  const NodeId self_;
  const ShardIndex shard_;
  const std::size_t shard_count_;
  ReplicaThrottles throttles_;
};

}  // namespace millrace::broker
