#pragma once

#include <absl/container/btree_set.h>

#include <functional>
#include <string>
#include <vector>

#include "broker/partition/partition.h"
#include "broker/partition/replica_feed.h"
#include "broker/replication/isr_requests.h"

namespace millrace::broker {

/// The replication work that spans the partitions of one shard. It routes the messages of other
/// nodes to the partitions, sends records to followers (ReplicaFeed), and collects ISR changes into
/// commands for the controller. Owned by the PartitionHost.
class ShardReplication {
 public:
  using PublishChanges = std::function<void(Partition&)>;

  /// This object calls `publish_changes` each time it has passed an event to a partition. `context`
  /// and `memory` outlive this object.
  ShardReplication(PartitionContext& context, ReplicaFeed::Find find,
                   PublishChanges publish_changes, storage::ReadMemory& memory)
      : context_(context),
        find_(find),
        publish_changes_(std::move(publish_changes)),
        feed_(context, std::move(find), memory) {}

  void on_received(const ReplicaMessages& received);
  /// Notifies each partition that a replication stream was connected or lost. `ids` lists all
  /// partitions of the shard.
  void on_stream(const ReplicaStreamChanged& changed, const std::vector<TopicPartitionId>& ids);
  void on_isr_done(const controller::CommandResult& result);

  /// To be called after every event of a partition. Sends its new records to the followers.
  void after(Partition& partition);
  void forget(const TopicPartitionId& id);
  void on_tick();

  [[nodiscard]] ReplicaFeed& feed() { return feed_; }

 private:
  /// Returns null unless this node leads the partition.
  LeaderReplication* find_leader(const TopicPartitionId& id) const;
  void take_credit(NodeId from, const ReplicaMessage& message);
  void on_unknown_partition(NodeId from, const ReplicaMessage& message);
  void schedule_offsets(const LocalReplica& replica, LeaderReplication& leader);
  void send_due_offsets();
  void discount_own_stalls();
  bool check_isr(Partition& partition);
  void check_isrs();

  PartitionContext& context_;
  const ReplicaFeed::Find find_;
  const PublishChanges publish_changes_;
  ReplicaFeed feed_;
  IsrRequests isr_requests_;
  absl::btree_set<TopicPartitionId> unsettled_;  // led here, and their ISR may have to change
  absl::btree_set<TopicPartitionId> ticking_;    // see Partition::needs_ticks()
  MonotonicTime next_isr_check_;
  // The partitions whose offsets the followers get at the next tick, and those whose high watermark
  // has last changed in the current and in the previous kHighWatermarkDelay.
  absl::btree_set<TopicPartitionId> changed_offsets_;
  absl::btree_set<TopicPartitionId> just_committed_;
  absl::btree_set<TopicPartitionId> committed_earlier_;
  MonotonicTime next_delayed_offsets_;
};

}  // namespace millrace::broker
