#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "tests/sim/cluster/broker_process.h"
#include "tests/sim/cluster/cluster_client.h"
#include "tests/sim/cluster/cluster_plan.h"

namespace millrace::sim {

/// The topic that every run has.
inline constexpr const char* kMainTopic = "t";

struct SimBroker {
  Machine machine;
  std::unique_ptr<BrokerProcess> process;
  bool stays_away = false;
};

enum class Death { kKilled, kPowerCut };

/// The brokers of one run, with their controller, network and clock. Owner: the ClusterWorld.
class SimCluster {
 public:
  using OnImage = std::function<void(const controller::MetadataImage&)>;

  /// `plan` and `random` outlive the cluster.
  SimCluster(const ClusterPlan& plan, Random& random, ClusterOracle::OnViolation on_violation,
             OnImage on_image);

  /// Starts the brokers, and runs events until the topics exist, among them kMainTopic.
  void form(std::vector<controller::NewTopic> topics);
  /// Runs events until `done` returns true. Returns false if that takes longer than `most`.
  bool run_until(Duration most, const std::function<bool()>& done);
  void run_for(Duration time) {
    run_until(time, [] { return false; });
  }
  void violate(const std::string& what) const { oracle_.violate(what); }

  void start(SimBroker& broker);
  void crash(SimBroker& broker, Death death);
  /// Starts the broker within kDownMax.
  void restart_later(SimBroker& broker);
  static constexpr Duration kDownMax = std::chrono::seconds(5);
  void change_disk(SimBroker& broker);
  /// From now on, all brokers seem down to the clients.
  void cut_off_clients() {
    clients_->process = [](NodeId) { return nullptr; };
  }

  /// Submits a command that the controller must not reject.
  void command(controller::Command command);
  void submit_if_possible(controller::Command command);
  [[nodiscard]] bool has_commands_in_flight() const { return commands_in_flight_ > 0; }

  [[nodiscard]] const ClusterPlan& plan() const { return plan_; }
  [[nodiscard]] MonotonicTime now() const { return scheduler_.now(); }
  Scheduler& scheduler() { return scheduler_; }
  ClusterOracle& oracle() { return oracle_; }
  LeaseOracle& leases() { return leases_; }
  MetadataQuorum& quorum() { return quorum_; }
  ReplicaNetwork& network() { return network_; }
  ScriptedSource& source() { return source_; }
  FaultyBucket& bucket() { return bucket_; }
  std::map<NodeId, SimBroker>& brokers() { return brokers_; }
  SimFileSystem& disk(NodeId id) { return *brokers_.at(id).machine.disk; }
  /// Requires: form().
  [[nodiscard]] const ClientSurroundings& clients() const { return *clients_; }

  /// The committed metadata.
  [[nodiscard]] const controller::MetadataImage& image() const { return *quorum_.committed(); }
  [[nodiscard]] const controller::Topic* topic(std::string_view name = kMainTopic) const {
    return image().topic(name);
  }
  /// The partitions of the main topic.
  [[nodiscard]] std::vector<TopicPartitionId> partitions() const;
  /// The partitions of all topics.
  [[nodiscard]] std::vector<controller::Partition> all_states() const;
  /// The replicas on the brokers that run.
  [[nodiscard]] std::vector<std::pair<NodeId, broker::PartitionStats>> all_replicas() const;
  [[nodiscard]] bool is_whole() const;

  /// Prints the events of the run, and the lines of say(), to standard output.
  void trace();
  void say(const std::string& what) const;
  [[nodiscard]] std::string describe() const;

 private:
  void on_ended(NodeId id, std::uint64_t life, const std::string& why);
  void report_death(const SimBroker& broker);
  void prepare_clients();
  /// The highest log start offset among the partition's replicas.
  [[nodiscard]] Offset log_start(const TopicPartitionId& id) const;
  [[nodiscard]] std::string describe_partitions() const;

  const ClusterPlan& plan_;
  Random& random_;
  ScriptedSource source_;
  const Settings settings_;
  const std::string cluster_id_;
  Scheduler scheduler_;
  FaultyBucket bucket_{scheduler_, random_};
  ClusterOracle oracle_;
  LeaseOracle leases_{oracle_};
  MetadataQuorum quorum_;
  ReplicaNetwork network_;
  std::map<NodeId, SimBroker> brokers_;
  std::unique_ptr<ClientSurroundings> clients_;
  std::size_t commands_in_flight_ = 0;
  bool is_traced_ = false;
};

}  // namespace millrace::sim
