#pragma once

#include <functional>
#include <set>
#include <string>
#include <vector>

#include "broker/limits.h"
#include "broker/partition/partition.h"
#include "broker/partition/replica_feed.h"
#include "broker/replication/isr_requests.h"
#include "broker/replication/messages.h"
#include "broker/shard_output.h"

namespace millrace::broker {

/// What the partitions of one shard share in replication: brings them what other nodes say, sends
/// their followers what they lack, and asks the controller for other in-sync replicas. Owned by the
/// PartitionHost; `publish_changes` is its function that passes on what a partition wants done.
class ShardReplication {
 public:
  using PublishChanges = std::function<void(Partition&)>;

  ShardReplication(NodeId self, ReplicaFeed::Find find, PublishChanges publish_changes,
                   storage::ReadMemory& memory, Duration lag_max)
      : self_(self),
        find_(find),
        publish_changes_(std::move(publish_changes)),
        feed_(std::move(find), memory) {
    around_.isr_limits = {lag_max, kReplicaStallMax};
  }

  [[nodiscard]] const ReplicaSurroundings& around() const { return around_; }
  void set_brokers(BrokerStates brokers) { around_.brokers = std::move(brokers); }
  void set_isolated(bool is_isolated) { around_.is_isolated = is_isolated; }
  void set_disk_slow(bool is_slow, bool is_stepping_down) {
    around_.is_disk_slow = is_slow;
    around_.is_stepping_down = is_stepping_down;
  }
  void set_knows_scrub_asks(bool knows) { around_.knows_scrub_asks = knows; }

  void on_received(const ReplicaMessages& received, Now now, ShardOutput& outbox);
  /// `ids` are all partitions of the shard.
  void on_stream(const ReplicaStreamChanged& changed, const std::vector<TopicPartitionId>& ids,
                 Now now, ShardOutput& outbox);
  void on_isr_done(const controller::CommandResult& result);
  void on_read(const ReplicaFeed::ColdFeed& cold, Result<storage::ReadResult> read,
               ShardOutput& outbox);

  /// Something happened to the partition.
  void after(Partition& partition, ShardOutput& outbox);
  void forget(const TopicPartitionId& id);
  void on_tick(Now now, ShardOutput& outbox);

  std::vector<ReplicaFeed::ColdFeed> take_cold() { return feed_.take_cold(); }
  [[nodiscard]] std::string describe() const { return feed_.describe(); }

 private:
  void take_credit(NodeId from, const ReplicaMessage& message, ShardOutput& outbox);
  void discount_own_stalls(MonotonicTime now);
  void check_isrs(MonotonicTime now, ShardOutput& outbox);

  const NodeId self_;
  const ReplicaFeed::Find find_;
  const PublishChanges publish_changes_;
  ReplicaSurroundings around_;
  ReplicaFeed feed_;
  IsrRequests isr_requests_;
  std::set<TopicPartitionId> led_;         // here, with followers
  std::set<TopicPartitionId> moved_ends_;  // whose followers may not know them yet
  std::set<TopicPartitionId> waiting_;     // for their leader, or for another one to lead
  MonotonicTime next_isr_check_;
};

}  // namespace millrace::broker
