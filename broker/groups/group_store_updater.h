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

/// Brings the node's store of groups up to the partitions of __consumer_offsets that have a replica
/// on this shard, whether they lead or follow, so that a new leader reads little. It ends below
/// open transactions, and has no offsets of aborted ones. The log is the truth: where the store
/// says something else, it begins anew. The store may be made anew at any time, after damage or on
/// a full disk, and says so only when asked. Owned by the GroupHost.
///
/// Invariant: at most one question or job is under way for a partition.
class GroupStoreUpdater {
 public:
  GroupStoreUpdater(ShardIndex self, ShardOutput& output) : self_(self), output_(output) {}

  void on_hosted(const std::set<TopicPartitionId>& hosted);
  void on_tick(MonotonicTime now);

  void on(const ShardFetchResponse& answer, MonotonicTime now);
  void on(const GroupStoreDone& done, MonotonicTime now);

 private:
  struct Kept {
    std::optional<StoredEnd> stored;  // as the store said last; not set: to be looked up
    MonotonicTime look_next;          // when that is looked up again
    Offset begin{0};                  // of the log, for a store that has nothing
    Offset purged_end{0};             // of the log when it was read from there
    bool is_busy = false;
    MonotonicTime next;
  };

  Kept* asked_by(std::uint64_t token, TopicPartitionId& id);
  std::uint64_t ask_about(const TopicPartitionId& id, Kept& kept);
  void run(const TopicPartitionId& id, Kept& kept, decltype(GroupStoreJob::work) work);
  void fetch(const TopicPartitionId& id, Kept& kept);

  const ShardIndex self_;
  ShardOutput& output_;
  std::map<TopicPartitionId, Kept> kept_;
  std::map<std::uint64_t, TopicPartitionId> asked_;
  TokenSource tokens_{TokenOwner::kGroupStoreUpdater};
};

}  // namespace millrace::broker
