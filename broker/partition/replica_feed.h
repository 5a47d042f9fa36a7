#pragma once

#include <array>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "broker/partition/feed_throttles.h"
#include "broker/partition/partition.h"
#include "broker/replication/messages.h"
#include "storage/segment/read_plan.h"

namespace millrace::broker {

/// Sends the records of one shard's partitions to the followers on other nodes. Each node announces
/// a window, a limit on the bytes in flight to it, for each DataClass (in-sync and catch-up). Data
/// for in-sync replicas goes first, so that a replica that catches up does not delay
/// acknowledgements. Catch-up data may also be throttled. Owned by the PartitionHost.
///
/// Invariants:
///  1. No read begins while the window of its DataClass is full. So the bytes in flight to a node
///     exceed a window only by the last read, and by the disk reads that were in flight then.
///  2. A partition that has records to send while a node's window is full is queued once for that
///     node.
///  3. At most one read is in flight for each partition and follower.
///  4. A disk read for catch-up data holds kReplicaDataBytes of the window until it completes, so a
///     new replica of many partitions does not start a read for each of them at once.
class ReplicaFeed {
 public:
  using Find = std::function<Partition*(const TopicPartitionId&)>;
  using Feed = std::pair<TopicPartitionId, NodeId>;  // a partition and one of its followers
  /// A read for a follower whose next records are not in the page cache. The caller runs the read,
  /// and passes this struct and the result to on_read().
  struct ColdFeed {
    TopicPartitionId id;
    NodeId follower;
    DataClass data_class;
    storage::ReadPlan plan;
    std::size_t prepaid_bytes = 0;  // charged to the feed's throttle until the read completes
  };

  ReplicaFeed(PartitionContext& context, Find find, storage::ReadMemory& memory)
      : context_(context), find_(std::move(find)), memory_(memory) {}

  /// Records the latest window that a node has announced.
  void on_window(NodeId node, const ReplicationWindow& window) { nodes_[node].window = window; }
  /// Called when `node` has written or dropped `bytes` of data, which frees that much of its
  /// window.
  void on_credit(NodeId node, DataClass data_class, std::uint64_t bytes);
  /// Called when the stream from `node` is lost. Forgets the node's window, queues and bytes in
  /// flight: that data is lost, and the node's followers are no longer attached.
  void on_stream_lost(NodeId node) { nodes_.erase(node); }
  void set_throttles(ThrottlePlan plan);
  /// Resumes the partitions that wait for their throttle.
  void on_tick();
  /// Sends the records that the partition's followers lack. Requires: the replica is the leader.
  void feed(Partition& partition);
  void on_read(const ColdFeed& cold, Result<storage::ReadResult> read);

  /// Adds `elapsed` to the time of each read that waits for the disk, and returns the feeds whose
  /// read has taken kLeaderStallTime or more.
  std::vector<Feed> find_stalled_reads(Duration elapsed);

  [[nodiscard]] bool has_cold() const { return !cold_.empty(); }
  std::vector<ColdFeed> take_cold() { return std::exchange(cold_, {}); }
  [[nodiscard]] std::string describe() const;

 private:
  struct Lane {
    std::uint64_t in_flight = 0;
    std::deque<TopicPartitionId> queue;  // partitions that wait for room
    std::set<TopicPartitionId> queued;
  };
  struct Node {
    ReplicationWindow window;
    std::array<Lane, 2> lanes;  // indexed by DataClass

    Lane& lane(DataClass data_class) { return lanes[static_cast<std::size_t>(data_class)]; }
  };
  /// The last read, kept for the next follower that needs the same offset.
  struct LastRead {
    Offset from = kNoOffset;
    storage::ReadResult result;
  };

  [[nodiscard]] bool has_room(NodeId follower, DataClass data_class);
  void resume(const TopicPartitionId& id, NodeId follower);
  void feed_queued(NodeId follower, DataClass data_class);
  void send_cold(const ColdFeed& cold, Result<storage::ReadResult> read);
  void feed_one(Partition& partition, NodeId follower, LastRead& last);
  void send(Partition& partition, NodeId follower, const storage::ReadResult& read);

  PartitionContext& context_;
  const Find find_;
  storage::ReadMemory& memory_;
  std::map<NodeId, Node> nodes_;
  std::map<Feed, Duration> reading_;  // the disk reads in flight, and their duration so far
  std::map<NodeId, std::size_t> catch_up_reads_;  // how many of them are for catch-up data
  std::vector<ColdFeed> cold_;
  FeedThrottles throttles_;
};

}  // namespace millrace::broker
