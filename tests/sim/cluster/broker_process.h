#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/random.h"
#include "base/settings/settings.h"
#include "broker/shard.h"
#include "node/disk/hung_disk.h"
#include "node/lease/lease_keeper.h"
#include "node/metadata/broker_session.h"
#include "node/metadata/slow_disk.h"
#include "tests/sim/cluster/cluster_oracle.h"
#include "tests/sim/cluster/directory_actor.h"
#include "tests/sim/cluster/lease_oracle.h"
#include "tests/sim/cluster/machine.h"
#include "tests/sim/cluster/metadata_quorum.h"
#include "tests/sim/cluster/replica_network.h"
#include "tests/sim/cluster/scheduler.h"
#include "tests/sim/cluster/sim_shard_ports.h"
#include "tests/sim/cluster/tier/faulty_bucket.h"

namespace millrace::sim {

/// One process of a simulated broker, from start to exit (a "life"): the real shards, logs, writer
/// and session. Messages between its loops, threads and disk are delayed and keep their order, as
/// in node/. No task runs after the process has ended.
///
/// Owner: the SimCluster.
class BrokerProcess final : public ReplicaNetwork::Process {
 public:
  struct Surroundings {
    Scheduler& scheduler;
    MetadataQuorum& quorum;
    ReplicaNetwork& network;
    ClusterOracle& oracle;
    LeaseOracle& leases;
    ScriptedSource& source;
    FaultyBucket& bucket;
    const Settings& settings;
    std::string cluster_id;
    /// No node lags so far that it gets a snapshot or that its ImageQueue reaches its limit.
    bool sees_every_epoch;
    /// Called when the process has exited by itself; asynchronously, from outside the process.
    std::function<void(NodeId, std::uint64_t life, const std::string& why)> ended;
  };
  /// A client's side of a connection.
  class Client {
   public:
    virtual ~Client() = default;
    virtual void on_reply(std::uint64_t sequence, broker::Reply reply) = 0;
    /// The broker has reset the connection.
    virtual void on_reset() = 0;
  };

  BrokerProcess(Machine& machine, Random random, Surroundings around);
  ~BrokerProcess() override;

  /// Begins a controlled shutdown, as SIGTERM does.
  void leave();
  void hang_disk(Duration time) { directory_.hang(time); }
  void checkpoint_if_idle() { directory_.checkpoint_if_idle(); }
  [[nodiscard]] bool is_leaving() const { return is_leaving_; }

  // For clients. They get no response before the process has begun to serve.
  broker::ConnectionId connect(std::weak_ptr<Client> client);
  void on_request(broker::ConnectionId connection, std::uint64_t sequence, SharedBytes frame);
  void on_closed(broker::ConnectionId connection);
  /// The process has been killed: its kernel closes its connections.
  void reset_connections();
  [[nodiscard]] std::uint64_t life() const { return life_; }
  [[nodiscard]] bool is_serving() const { return is_serving_; }
  /// Whether the controller has unfenced this broker.
  [[nodiscard]] bool is_unfenced() const { return is_unfenced_; }

  void post(MonotonicTime when, Scheduler::Task task) override;
  void on_stream(const ReplicaNetwork::End& end, std::uint64_t stream) override;
  void on_message(NodeId from, broker::ReplicaMessage message) override;
  void on_status(NodeId from, IncarnationId incarnation, const node::PeerStatus& status) override;

  [[nodiscard]] std::vector<broker::PartitionStats> partition_stats() const;
  [[nodiscard]] std::vector<broker::MirrorStats> mirror_stats() const;
  [[nodiscard]] const IncarnationId& incarnation() const { return incarnation_; }
  [[nodiscard]] std::string describe() const;

 private:
  /// The senders of messages to a shard. The messages of each sender arrive in order.
  enum Source : std::size_t { kMetadata, kWriter, kNetwork, kFirstShard };
  struct Connection {
    std::size_t shard;
    broker::RequestContext context;
    std::weak_ptr<Client> client;
  };
  struct Line {
    std::unique_ptr<SimShardPorts> ports;
    std::unique_ptr<broker::Shard> shard;
    std::map<std::size_t, InOrder> from;  // by source
  };

  void post(Duration delay, Scheduler::Task task) {
    post(around_.scheduler.now() + delay, std::move(task));
  }
  void run_or_hold(Scheduler::Task task);
  void go_on_later();
  void recover();
  void make_shards();
  std::unique_ptr<SimShardPorts> make_ports(std::size_t shard);
  void end(const std::string& why);
  void ask_to_register();
  void on_registered(const controller::CommandResult& result);
  void serve();
  void on_unfenced();
  void begin_session(BrokerEpoch epoch);
  void submit(controller::Command command, MetadataQuorum::Done done);
  void when_known(controller::CommandResult result, MetadataQuorum::Done done);
  void take_image();
  void publish_with_new();
  void publish(DirectoryActor::Logs logs);
  void send_due();
  void tick();
  void open_streams();
  void update_lease();
  void watch_disk(MonotonicTime now);
  void tell(std::size_t shard, std::size_t source, broker::ShardMessage message);
  void deliver(const std::vector<storage::WriterEvent>& events);
  void note(const storage::WriterEvent& event);
  void reply(broker::RequestId request, broker::Reply response);
  void begin_to_close();
  void close_when_copied(MonotonicTime deadline);
  void end_when_idle();
  Duration hop() { return random_hop(random_); }

  Machine& machine_;
  const std::uint64_t life_;
  Random random_;
  const Surroundings around_;
  storage::HeapMemory read_memory_;
  const std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
  IncarnationId incarnation_;
  DirectoryActor directory_;
  node::SlowDisk slow_disk_;
  node::HungDisk hung_disk_;
  node::PeerMonitor monitor_;
  node::LeaseKeeper lease_;
  std::vector<Line> lines_;  // by shard
  InOrder store_line_;       // orders the jobs of the group store
  std::unique_ptr<node::BrokerSession> session_;
  std::multimap<Offset, Scheduler::Task> until_known_;  // by the awaited end offset of the image
  std::vector<Scheduler::Task> held_;                   // delayed while the process is paused
  std::map<broker::ConnectionId, Connection> connections_;
  std::map<NodeId, MonotonicTime> next_attempt_;  // to connect to each leader
  std::uint64_t last_connection_ = 0;
  bool creates_again_ = false;
  bool waits_to_publish_ = false;
  controller::ImagePtr published_ = controller::MetadataImage::empty();  // the shards have it
  bool is_publishing_ = false;
  bool is_serving_ = false;
  bool is_unfenced_ = false;
  bool is_leaving_ = false;
  bool is_closing_ = false;
  bool has_ended_ = false;
};

}  // namespace millrace::sim
