#include "broker/reply_address.h"

namespace millrace::broker {

ShardIndex shard_of(const TopicPartitionId& id, std::size_t shard_count) {
  CHECK(shard_count > 0);
  // The partitions of a topic are assigned round robin, and topics begin at different shards.
  const auto& bytes = id.topic_id.uuid().bytes();
  const std::uint64_t topic =
      load_be<std::uint64_t>(bytes.data()) ^ load_be<std::uint64_t>(bytes.data() + 8);
  const auto partition = static_cast<std::uint64_t>(id.partition.value());
  return ShardIndex(static_cast<std::uint16_t>((topic % shard_count + partition) % shard_count));
}

}  // namespace millrace::broker
