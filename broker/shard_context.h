#pragma once

#include "broker/memory_limits.h"
#include "broker/metadata_view.h"
#include "broker/shard_config.h"
#include "broker/shard_output.h"

namespace millrace::broker {

/// The state that the parts of one shard share. The Shard owns it, and sets `now` and `metadata`
/// before it passes an event to a part.
struct ShardContext {
  ShardContext(ShardIndex shard_index, ShardConfig shard_config)
      : index(shard_index),
        config(std::move(shard_config)),
        metadata(config.node_id, *config.settings) {}

  [[nodiscard]] ShardIndex owner_of(const TopicPartitionId& id) const {
    return shard_of(id, config.shard_count);
  }

  /// Returns 1 if the partition's topic does not exist.
  [[nodiscard]] std::size_t partition_count_of(const TopicPartitionId& id) const {
    const controller::Topic* const topic = metadata.image().topic(id.topic_id);
    return topic == nullptr ? 1 : topic->partitions.size();
  }

  const ShardIndex index;
  const ShardConfig config;
  const MemoryLimits limits{*config.settings, config.shard_count};
  MetadataView metadata;
  ShardOutput output;
  Now now{};  // the time of the event that is being handled
};

}  // namespace millrace::broker
