#pragma once

#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "broker/groups/group_store.h"
#include "broker/partition/messages.h"
#include "broker/reply_address.h"
#include "broker/shard_output.h"

namespace millrace::broker {

/// Keeps the node's group store up to date with this shard's replicas of __consumer_offsets, leader
/// or follower, so that a new leader has little to read. The updater fetches from the local log
/// with read_committed, and sends the batches to the group-store thread in a GroupStoreJob. If the
/// stored data does not match a partition's log, the updater erases that data and reads the log
/// again. The store may be recreated at any time, after corruption or on a full disk; the updater
/// notices this only from the end offset that a job returns. Owned by the GroupHost.
///
/// Invariant: at most one fetch or GroupStoreJob is in flight for a partition.
class GroupStoreUpdater {
 public:
  GroupStoreUpdater(ShardIndex self, ShardOutput& output) : self_(self), output_(output) {}

  void on_hosted(const std::set<TopicPartitionId>& hosted);
  void on_tick(MonotonicTime now);

  void on(const ShardFetchResponse& response, MonotonicTime now);
  void on(const GroupStoreDone& done, MonotonicTime now);

 private:
  struct PartitionState {
    std::optional<StoredEnd> stored;  // from the last job; not set: has to be read from the store
    MonotonicTime next_end_check;     // when `stored` is read again
    Offset begin{0};                  // the log start, where an empty store begins
    Offset purged_end{0};             // see must_read_from_start()
    bool is_busy = false;
    MonotonicTime next;
  };

  PartitionState* finish_request(std::uint64_t token, TopicPartitionId& id);
  std::uint64_t begin_request(const TopicPartitionId& id, PartitionState& state);
  void run(const TopicPartitionId& id, PartitionState& state, decltype(GroupStoreJob::work) work);
  void fetch(const TopicPartitionId& id, PartitionState& state);

  const ShardIndex self_;
  ShardOutput& output_;
  std::map<TopicPartitionId, PartitionState> partitions_;
  std::map<std::uint64_t, TopicPartitionId> in_flight_;
  TokenSource tokens_{TokenOwner::kGroupStoreUpdater};
};

}  // namespace millrace::broker
