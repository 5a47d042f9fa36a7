#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "broker/partition/messages.h"

namespace millrace::broker {

/// The fetches, from any shard, that wait for new records in this shard's partitions. There is one
/// watch per reply address. The requesting shards limit the number of watches (kWaitingFetchesMax).
/// Owned by the PartitionHost.
class Watches {
 public:
  /// Adds a watch that fires when `parts` together have grown by `bytes`. Requires: `reply_to` has
  /// no watch yet.
  void add(ReplyAddress reply_to, const std::vector<TopicPartitionId>& parts, std::uint64_t bytes);
  void cancel(ReplyAddress reply_to);

  /// Records that `bytes` more of the partition can be read. Removes the watches that now have
  /// enough bytes, and returns their reply addresses.
  [[nodiscard]] std::vector<ReplyAddress> on_growth(const TopicPartitionId& id,
                                                    std::uint64_t bytes);
  /// Called for a change other than growth, such as a new leader epoch. Removes all watches on the
  /// partition, and returns their reply addresses.
  [[nodiscard]] std::vector<ReplyAddress> on_change(const TopicPartitionId& id);

  [[nodiscard]] std::size_t size() const { return watches_.size(); }

 private:
  using Key = std::pair<ShardIndex, std::uint64_t>;  // the shard and token of a ReplyAddress
  struct Watch {
    std::vector<TopicPartitionId> parts;
    std::uint64_t bytes_left = 1;
  };

  std::map<Key, Watch> watches_;
  std::map<TopicPartitionId, std::set<Key>> by_partition_;
};

}  // namespace millrace::broker
