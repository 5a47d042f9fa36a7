#pragma once

#include <absl/functional/any_invocable.h>

#include <atomic>
#include <map>
#include <memory>
#include <vector>

#include "broker/shard_message.h"
#include "controller/metadata/image.h"
#include "node/loops/loop.h"
#include "node/loops/mutex.h"
#include "node/loops/system_clock.h"
#include "node/peer/peers.h"
#include "node/peer/replica_streams.h"
#include "node/replication/ack_timer.h"
#include "node/replication/replication_counters.h"
#include "node/replication/send_queue.h"

namespace millrace::node {

/// Nodes replicate when all of them know how: from this level of millrace.version on.
inline constexpr std::int16_t kReplicationLevel = 2;

/// Whom this node replicates with, by what the metadata says: every registered node that others can
/// reach. None below kReplicationLevel.
std::map<NodeId, RegisteredNode> nodes_that_replicate(const controller::MetadataImage& image);

/// Joins the shards of this node to those of the others: takes what they tell other replicas, and
/// gives each shard what others tell its partitions.
///
/// Owner: the assembly, whose thread starts and stops it. Has a loop of its own.
/// 1. A shard hears that a stream is there, then what came on it, then that it is gone.
/// 2. What a shard said before it heard that a stream was lost is lost too, and does not leave on
///    the next one.
class ReplicationHost {
 public:
  struct Shard {
    Loop* loop = nullptr;
    /// To the shard, in order. Any thread.
    absl::AnyInvocable<void(std::vector<broker::ShardMessage>)> post;
  };
  using Addressed = std::pair<NodeId, broker::ReplicaMessage>;

  /// `shards` by index, of the node `self`. Their loops end before this does. Data from others lies
  /// in `memory`.
  ReplicationHost(NodeId self, std::vector<Shard> shards,
                  std::shared_ptr<storage::ReadMemory> memory);
  ~ReplicationHost() { stop(); }

  /// Requires: each shard has an image; and the host outlives `peers` being stopped.
  void start(Peers& peers);
  /// No stream is left when it returns, and the shards hear nothing more. Idempotent.
  void stop();

  /// By one thread at a time.
  void on_image(const controller::MetadataImage& image);
  /// What one turn of a shard has for others, on its loop. Lost where there is no stream.
  void send(std::vector<Addressed> messages);

  /// Any thread.
  [[nodiscard]] ReplicationCounters counters() const;

 private:
  struct Line {
    std::uint64_t number = 0;        // of all streams that there have been
    std::size_t shards_missing = 0;  // that may still have messages for the stream before
    AckTimer ack_timer;
    SendQueue queue;

    [[nodiscard]] bool is_open() const { return shards_missing == 0; }
  };

  void on_connected(ReplicaStreamId id);
  void ask_shards(ReplicaStreamId id, std::uint64_t number);
  void on_shard_ready(ReplicaStreamId id, std::uint64_t number);
  void on_lost(ReplicaStreamId id);
  void on_frame(ReplicaStreamId id, const SharedBytes& bytes);
  void tell_shards(ReplicaStreamId id, bool is_connected);
  void deliver(NodeId from, std::vector<broker::ReplicaMessage> messages);
  void queue(std::vector<Addressed> messages);
  void send_next(ReplicaStreamId id);
  template <class Change>
  void count(Change change);
  std::uint64_t& bytes_for(NodeId node, broker::BytesByRack& bytes)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  const SystemClock clock_{};
  const NodeId self_;
  std::vector<Shard> shards_;
  const std::shared_ptr<storage::ReadMemory> memory_;
  std::map<NodeId, RegisteredNode> nodes_;  // as told last
  std::atomic<bool> is_running_ = false;
  Loop loop_{"replication"};
  std::unique_ptr<ReplicaStreams> streams_;  // the next two in tasks of its gate
  std::map<ReplicaStreamId, Line> lines_;
  std::uint64_t last_number_ = 0;
  mutable Mutex mutex_;
  ReplicationCounters counters_ ABSL_GUARDED_BY(mutex_);
  std::map<NodeId, std::string> racks_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace millrace::node
