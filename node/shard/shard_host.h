#pragma once

#include <absl/container/inlined_vector.h>
#include <absl/functional/any_invocable.h>

#include <atomic>
#include <map>
#include <memory>
#include <vector>

#include "broker/shard.h"
#include "node/disk/read_throttle.h"
#include "node/kafka_listener/request_handler.h"
#include "node/loops/io_pool.h"
#include "node/loops/loop.h"
#include "node/loops/starvation_meter.h"
#include "node/mirror/source_connections.h"
#include "node/oauth/identity_provider.h"
#include "node/s3/s3_client.h"
#include "node/shard/report_log.h"

namespace millrace::node {

/// Runs one Shard on its loop: gives it the time, and carries out what it asks for. What a turn of
/// the loop brings forth leaves together at its end: one post to each other shard, one to the
/// writer.
///
/// Owner: the assembly. Lives on its loop, except post(), which any thread may call. connect()
/// comes before the loop runs.
class ShardHost final : public RequestHandler, private broker::ShardPorts {
 public:
  /// The ways out. All are called on the loop and must not wait.
  struct Exits {
    absl::AnyInvocable<void(broker::RequestId, broker::Reply)> reply;
    absl::AnyInvocable<void(std::vector<storage::WriteOp>)> write;
    /// See ShardPorts::release_partition; after the writes that came before.
    absl::AnyInvocable<void(TopicPartitionId)> release_partition;
    /// A request for the node that leads the quorum, from the shard, to be answered by CommandDone
    /// with the token.
    absl::AnyInvocable<void(broker::ShardIndex, std::uint64_t token, controller::Request)> submit;
    /// What one turn has for other nodes, in order.
    absl::AnyInvocable<void(std::vector<std::pair<NodeId, broker::ReplicaMessage>>)> replicate;
    /// Answered by CompactionDone.
    absl::AnyInvocable<void(broker::ShardIndex, broker::CompactionJob)> compact;
    /// For the store of groups; answered by GroupStoreDone.
    absl::AnyInvocable<void(broker::ShardIndex, broker::GroupStoreJob)> run_store;
    /// Validates an access token with the identity provider of a listener.
    absl::AnyInvocable<void(const std::string& listener, std::string token, IdentityProvider::Done)>
        validate_token;
    S3Client* bucket = nullptr;  // null if the node has none
  };

  ShardHost(broker::ShardIndex index, broker::ShardConfig config, Loop& loop, const Clock& clock,
            IoPool& pool, storage::FileSystem& files, ReadThrottle& read_throttle,
            AwsIdentities& aws_identities);
  ~ShardHost() override;

  /// `shards` has the hosts of all shards, this one included, by index.
  void connect(Exits exits, std::vector<ShardHost*> shards);
  /// Begins to tick. On the loop.
  void start();
  /// Delivers a message to the shard, in order per caller. Any thread.
  void post(broker::ShardMessage message);
  /// The same for a message that may wait for the next message or tick.
  void post_without_wakeup(broker::ShardMessage message);
  using OnLocalReply = absl::AnyInvocable<void(broker::Reply) &&>;
  /// Handles a Kafka request from within this node, as if it had a connection of its own. Calls
  /// `done` on the loop. Any thread.
  broker::ConnectionId post_local_request(broker::RequestContext context, SharedBytes frame,
                                          OnLocalReply done);
  /// Any thread.
  void cancel_local_request(broker::ConnectionId connection);
  /// Closes the shard's logs: see Shard::close. On the loop.
  void close();

  void on_request(broker::RequestId id, const broker::RequestContext& context,
                  SharedBytes frame) override;
  void on_connection_closed(broker::ConnectionId connection) override;
  bool try_admit_handshake() override { return shard_->try_admit_handshake(); }

  /// On the loop.
  [[nodiscard]] const broker::Shard& shard() const { return *shard_; }
  [[nodiscard]] Loop& loop() { return loop_; }
  /// Any thread.
  [[nodiscard]] const StarvationMeter& starvation() const { return starvation_; }

 private:
  struct Timer;

  void reply(broker::RequestId request, broker::Reply reply) override;
  void send(broker::ShardIndex to, broker::ShardMessage message) override;
  void write(storage::WriteOp op) override;
  void run_cold(broker::ColdJob job) override;
  void run_compaction(broker::CompactionJob job) override;
  void release_partition(TopicPartitionId id) override;
  void submit(std::uint64_t token, controller::Request request) override;
  void replicate(NodeId to, broker::ReplicaMessage message) override;
  void run_store(broker::GroupStoreJob job) override;
  void check_password(broker::PasswordJob job) override;
  void check_bearer_token(broker::BearerTokenJob job) override;
  void check_and_recompress(broker::RecordCheckJob job) override;
  void send_to_source(broker::SourceRequest request) override;
  void close_source_connection(broker::SourceConnectionId connection) override;
  void send_to_bucket(std::uint64_t token, storage::ObjectRequest request) override;
  void report(const broker::ShardReport& report) override { report_log_.write(report); }
  void return_memory() override;

  [[nodiscard]] broker::Now now() const { return {clock_.now(), clock_.wall_now()}; }
  void post_after(Duration delay, broker::ShardMessage message);
  void after_shard();
  void end_local_request(broker::ConnectionId connection, broker::Reply reply);
  void end_turn_later();
  void end_turn();
  void receive(broker::ShardMessage&& message);
  void post_all(std::vector<broker::ShardMessage> messages);
  void tick();
  void tick_at(MonotonicTime when);

  const broker::ShardIndex index_;
  Loop& loop_;
  const Clock& clock_;
  IoPool& pool_;
  storage::FileSystem& files_;
  ReadThrottle& read_throttle_;
  storage::ReadMemory& read_memory_;
  SourceConnections sources_;
  Exits exits_;
  std::vector<ShardHost*> shards_;
  std::unique_ptr<broker::Shard> shard_;
  std::unique_ptr<Timer> timer_;
  std::atomic<std::uint64_t> local_request_count_ = 0;
  std::map<broker::ConnectionId, OnLocalReply> local_requests_;
  bool is_closed_ = false;
  // Gathered until the shard has returned, or until the end of the turn:
  absl::InlinedVector<std::pair<broker::RequestId, broker::Reply>, 1> replies_;
  std::vector<std::vector<broker::ShardMessage>> outboxes_;  // by shard
  std::vector<storage::WriteOp> writes_;
  std::vector<TopicPartitionId> released_partitions_;
  std::vector<std::pair<NodeId, broker::ReplicaMessage>> replica_messages_;
  bool end_turn_scheduled_ = false;
  StarvationMeter starvation_;
  MonotonicTime next_starvation_tick_;
  ReportLog report_log_{clock_};
};

}  // namespace millrace::node
