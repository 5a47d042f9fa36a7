#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <utility>

#include "base/random.h"
#include "broker/ports.h"
#include "broker/shard_message.h"
#include "controller/metadata/command.h"
#include "storage/read_memory.h"
#include "tests/sim/cluster/cluster_oracle.h"
#include "tests/sim/cluster/directory_actor.h"
#include "tests/sim/cluster/machine.h"
#include "tests/sim/cluster/replica_network.h"
#include "tests/sim/cluster/scheduler.h"
#include "tests/sim/cluster/tier/faulty_bucket.h"
#include "tests/support/scripted_source/scripted_source.h"

namespace millrace::sim {

/// The time that a message takes between two threads of a process.
inline Duration random_hop(Random& random) {
  return Duration(random.between(1'000, 60'000));
}

/// Carries out the output of one shard of a simulated broker process, with the delays of the
/// threads that do so in node/.
///
/// Owner: the BrokerProcess, which runs no posted task after it has ended.
class SimShardPorts final : public broker::ShardPorts {
 public:
  /// What all shards of a process share.
  struct Context {
    Machine& machine;
    std::uint64_t life;
    const Scheduler& scheduler;
    ReplicaNetwork& network;
    ClusterOracle& oracle;
    Random& random;
    DirectoryActor& directory;
    storage::ReadMemory& read_memory;
    InOrder& store_order;    // orders the jobs of the group store
    ScriptedSource& source;  // of mirrors
    FaultyBucket& bucket;
  };
  struct Callbacks {
    /// Runs the task at that time, or later if the process is paused.
    std::function<void(MonotonicTime, Scheduler::Task)> post;
    std::function<void(broker::RequestId, broker::Reply)> reply;
    /// Sends a message to a shard of this process, delayed and in order.
    std::function<void(broker::ShardIndex, broker::ShardMessage)> send;
    /// Passes a message to this shard at once.
    std::function<void(broker::ShardMessage)> deliver;
    /// The shard later receives CommandDone with the token.
    std::function<void(std::uint64_t token, controller::Command)> submit;
  };

  SimShardPorts(const Context& context, Callbacks callbacks)
      : context_(context), callbacks_(std::move(callbacks)) {}

  /// Records the stream that is reported to the shard; 0 if the stream was lost.
  void set_stream(const ReplicaNetwork::End& end, std::uint64_t stream) { streams_[end] = stream; }

  void reply(broker::RequestId request, broker::Reply reply) override;
  void send(broker::ShardIndex to, broker::ShardMessage message) override;
  void write(storage::WriteOp op) override;
  void run_cold(broker::ColdJob job) override;
  void run_compaction(broker::CompactionJob job) override;
  void run_store(broker::GroupStoreJob job) override;
  void check_password(broker::PasswordJob job) override;
  void check_bearer_token(broker::BearerTokenJob job) override;
  void check_and_recompress(broker::RecordCheckJob job) override;
  void release_partition(TopicPartitionId id) override;
  void report(const broker::ShardReport& report) override;
  void submit(std::uint64_t token, controller::Request request) override;
  void replicate(NodeId to, broker::ReplicaMessage message) override;
  void send_to_source(broker::SourceRequest request) override;
  void send_to_bucket(std::uint64_t token, storage::ObjectRequest request) override;
  /// The shard ignores the responses of a closed connection.
  void close_source_connection(broker::SourceConnectionId /*connection*/) override {}

 private:
  void poll_source(broker::SourceRequest request, MonotonicTime wait_end);
  void deliver_after_hop(broker::ShardMessage message);
  void on_corruption(const std::string& why) const;
  [[nodiscard]] MonotonicTime now() const { return context_.scheduler.now(); }
  Duration hop() { return random_hop(context_.random); }

  const Context context_;
  const Callbacks callbacks_;
  InOrder to_writer_;
  std::map<ReplicaNetwork::End, std::uint64_t> streams_;
};

}  // namespace millrace::sim
