#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "broker/replication/leader_and_isr.h"
#include "controller/metadata/subjects/tiers.h"
#include "storage/log/log_config.h"

namespace millrace::broker {

/// The metadata of one partition that this shard owns.
struct HostedPartition {
  TopicPartitionId id;
  std::string topic;
  LeaderAndIsr role;
  storage::LogConfig config;
  /// False while the directory of a newly assigned replica does not exist yet. The shard then does
  /// not create the Partition, but keeps an existing one.
  bool is_made = true;
  std::optional<controller::TierState> tier{};
};

/// The partitions that a new metadata image assigns to one shard.
struct HostedPartitions {
  std::vector<HostedPartition> assigned;  // the partitions in `scope` that the shard now owns
  /// The partitions whose metadata may have changed. Unset means all partitions.
  std::optional<std::set<TopicPartitionId>> scope{};
};

}  // namespace millrace::broker
