#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "broker/replication/leader_and_isr.h"
#include "storage/log_config.h"

namespace millrace::broker {

/// The metadata of one partition that this shard owns.
struct HostedPartition {
  TopicPartitionId id;
  std::string topic;
  LeaderAndIsr role;
  storage::LogConfig config;
  /// Whether a replica that is new on this node has its directory yet. Until then the shard does
  /// not create the partition, but keeps one that it already has.
  bool is_made = true;
};

/// What a metadata image means for the partitions of one shard.
struct HostedPartitions {
  std::vector<HostedPartition> assigned;  // the partitions in `scope` that the shard now owns
  /// The partitions that may have changed; all if it is not set.
  std::optional<std::set<TopicPartitionId>> scope{};
};

}  // namespace millrace::broker
