#pragma once

#include <memory>
#include <optional>
#include <string>

#include "node/assembly/disk_monitor.h"
#include "node/assembly/readiness.h"
#include "node/assembly/stop_signal.h"
#include "node/lease/lease_keeper.h"
#include "node/loops/event.h"
#include "node/loops/starvation_meter.h"
#include "node/metadata/broker_session.h"
#include "node/metadata/metadata_host.h"
#include "node/quorum/quorum_host.h"

namespace millrace::node {

/// This node's life as a broker of its cluster, from its registration until it may stop: what waits
/// for the cluster, on main's thread, around a BrokerSession, which lives on the metadata loop.
///
/// Owner: ClusterMember. Its functions are for main's thread and in this order, but for tick().
class BrokerLife {
 public:
  /// All outlive the life. Quorum and metadata are used on the loop alone.
  struct Surroundings {
    Loop& loop;
    const Clock& clock;
    Readiness& readiness;
    StopSignal& stop;
    QuorumHost& quorum;
    MetadataHost& metadata;
    const PeerMonitor& peers;
  };
  struct Times {
    Duration heartbeat_interval;
    Duration session_timeout;
  };

  BrokerLife(Surroundings surroundings, Times times);

  /// Waits for a quorum, however long, and gives a new cluster its id. Errors as of join().
  Status form(const ClusterId& cluster_id);
  /// Has a command carried out, however long that takes. `what` goes to the log when it cannot be
  /// now. Errors: kShuttingDown, and what the controller said when it is final.
  Result<controller::CommandResult> carry_out(const controller::Request& command,
                                              const std::string& what) {
    return ask_until_done(command, what);
  }
  /// Registers, and waits until the cluster lets it, however long. Requires: form(). The result is
  /// the image that partitions are to be recovered by. Errors: kShuttingDown, and what the
  /// controller said when it is final.
  Result<controller::ImagePtr> join(const controller::RegisterBroker& registration);
  /// The image of join() has been given to the shards.
  void start_publishing(MetadataHost::PublishExits exits, DiskMonitor::Context disk);
  /// Waits until this broker may lead partitions, and the shards know what. `incomplete`: see
  /// BrokerSession::serve. Errors: kShuttingDown.
  Status serve(std::vector<TopicPartitionId> incomplete);
  /// Moves leaderships away, of partitions and of the quorum, as far as others can take them, for a
  /// bounded time. Returns whether the controller has done so. Requires: the loop runs.
  bool leave();

  /// On the loop; what is due. At least every 50 ms.
  void tick();
  /// On the loop.
  void set_stopped_nodes(std::vector<NodeId> nodes) { lease_.set_stopped(std::move(nodes)); }
  [[nodiscard]] bool is_registered() const { return session_ != nullptr; }
  [[nodiscard]] bool is_lease_expired() const { return has_reported_expiry_; }

 private:
  Result<controller::CommandResult> ask(const controller::Request& command);
  Result<controller::CommandResult> ask_until_done(const controller::Request& command,
                                                   const std::string& what);
  Result<controller::CommandResult> register_broker(const controller::RegisterBroker& registration);
  void begin_session(const controller::BrokerRecord& broker, BrokerEpoch epoch);
  void submit_of_session(controller::Command command, BrokerSession::Done done);
  void watch_disk();
  void update_lease();
  Status wait_for(const Event& event);
  bool is_alone();
  bool wait_to_leave();

  const Surroundings around_;
  const Times times_;
  LeaseKeeper lease_;                       // on the loop
  bool has_reported_expiry_ = false;        // on the loop
  std::unique_ptr<BrokerSession> session_;  // on the loop
  std::optional<DiskMonitor> disk_;         // on the loop
  StarvationMeter starvation_;              // of the loop
  MonotonicTime next_early_yield_;          // on the loop
  Event unfenced_;
  Event may_stop_;
};

}  // namespace millrace::node
