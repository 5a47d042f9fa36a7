#include "broker/coordination/coordinator_runtime.h"

namespace millrace::broker {

std::set<TopicPartitionId> hosted_partitions(const ShardContext& shard, std::string_view topic) {
  std::set<TopicPartitionId> hosted;
  const controller::Topic* const found = shard.metadata.image().topic(topic);
  for (std::size_t i = 0; found != nullptr && i < found->partitions.size(); ++i) {
    const TopicPartitionId id{found->id, PartitionIndex(static_cast<std::int32_t>(i))};
    if (contains(found->partitions[i].replicas, shard.config.node_id) &&
        shard.owner_of(id) == shard.index)
      hosted.insert(id);
  }
  return hosted;
}

std::optional<LeaderEpoch> own_leader_epoch(const ShardContext& shard, const TopicPartitionId& id) {
  const controller::Partition* const state = shard.metadata.image().partition(id);
  if (state == nullptr || state->leader != shard.config.node_id) return std::nullopt;
  return state->leader_epoch;
}

}  // namespace millrace::broker
