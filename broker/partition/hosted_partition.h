#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "broker/replication/leader_and_isr.h"
#include "storage/log_config.h"

namespace millrace::broker {

/// What metadata says about one partition that this shard owns on this node.
struct HostedPartition {
  TopicPartitionId id;
  std::string topic;
  LeaderAndIsr role;
  storage::LogConfig config;
  /// Whether a replica that is new here has its directory. Without it the partition is left out
  /// where it is new, and stays where it was.
  bool is_made = true;
};

/// What a metadata image means for the partitions of one shard.
struct HostedPartitions {
  std::vector<HostedPartition> assigned;  // those of the scope that the shard owns from now on
  /// The partitions that may have changed; all if it is not set.
  std::optional<std::set<TopicPartitionId>> scope{};
};

}  // namespace millrace::broker
