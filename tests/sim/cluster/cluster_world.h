#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/random.h"
#include "base/settings/settings.h"
#include "tests/sim/cluster/broker_process.h"
#include "tests/sim/cluster/cluster_client.h"
#include "tests/sim/cluster/cluster_oracle.h"
#include "tests/sim/cluster/cluster_plan.h"
#include "tests/sim/cluster/committed_reader.h"
#include "tests/sim/cluster/condition_scenario.h"
#include "tests/sim/cluster/consumer.h"
#include "tests/sim/cluster/disk_rot.h"
#include "tests/sim/cluster/group_member.h"
#include "tests/sim/cluster/group_operator.h"
#include "tests/sim/cluster/metadata_quorum.h"
#include "tests/sim/cluster/mirror_scenario.h"
#include "tests/sim/cluster/mixed_member.h"
#include "tests/sim/cluster/producers.h"
#include "tests/sim/cluster/replica_network.h"
#include "tests/sim/cluster/scheduler.h"
#include "tests/sim/cluster/share_scenario.h"
#include "tests/sim/cluster/transactional_producer.h"

namespace millrace::sim {

/// The statistics of one run.
struct ClusterRun {
  std::uint64_t events = 0;
  Duration simulated{};
  std::uint64_t acked_records = 0;
  std::uint64_t leader_changes = 0;
  std::uint64_t commits = 0;         // offset commits of the group
  std::uint64_t transactions = 0;    // that were committed
  std::uint64_t shared_records = 0;  // whose acknowledgements were confirmed to share groups
  MirrorCounts mirror{};
  ConditionCounts conditions{};
  TroubleCounts troubles{};
  std::array<std::uint64_t, kRotNames.size()> rots{};
  std::uint64_t hash = 0;
};

/// Simulates a whole cluster with one replicated topic in one thread: the real shards, logs,
/// directories and controller on simulated disks, networks and clocks, with clients and injected
/// faults. The seed determines the whole run.
///
/// The cluster forms, and faults are injected for some time. Then all faults are healed, or just
/// enough brokers come back, and every partition must accept writes again within a time limit.
/// Finally, all records are read once more.
class ClusterWorld {
 public:
  /// `on_violation` is called with what is wrong, and does not return.
  ClusterWorld(std::uint64_t seed, const TroubleNames& without, Scenario scenario,
               ClusterOracle::OnViolation on_violation);
  ~ClusterWorld();

  ClusterRun run();
  /// Prints the events of the run to standard output.
  void trace();
  /// Returns the state of the brokers and clients as readable text.
  [[nodiscard]] std::string describe() const;

 private:
  struct Broker {
    Machine machine;
    std::unique_ptr<BrokerProcess> process;
    bool stays_away = false;
    /// Set while the disk may lack acknowledged records: until all its replicas are in the ISR
    /// again.
    std::optional<Offset> lacks_since;  // the metadata end offset at the time of the loss
    /// A closed segment has a corrupt batch, which may not have been detected yet.
    bool is_rotten = false;
  };

  // cluster_world.cc
  void form();
  void start_clients();
  void start_mirror();
  void start_share_groups();
  void start_conditions();
  void run_zone_faults();
  bool run_until(Duration most, const std::function<bool()>& done);
  void command(controller::Command command);
  void start(Broker& broker);
  void on_ended(NodeId id, std::uint64_t life, const std::string& why);
  void compare_replicas_later();
  [[nodiscard]] bool is_compacted(const std::string& topic) const;
  void check_writes(MonotonicTime healed);
  void read_from_start();
  void check_reads();
  void check_group();
  [[nodiscard]] bool has_settled_group() const;
  [[nodiscard]] BrokerProcess* process(NodeId id) const;
  [[nodiscard]] std::vector<TopicPartitionId> partitions() const;
  [[nodiscard]] const controller::Topic* topic() const;
  /// Includes the partitions of __consumer_offsets.
  [[nodiscard]] std::vector<controller::Partition> all_states() const;
  /// The highest log start offset among the partition's replicas.
  [[nodiscard]] Offset log_start(const TopicPartitionId& id) const;
  void say(const std::string& what) const;
  [[nodiscard]] std::string describe_partitions() const;

  // cluster_trouble.cc
  void on_trouble();
  void make(ClusterTrouble trouble, Broker& broker);
  void note(ClusterTrouble trouble) { ++run_.troubles[static_cast<std::size_t>(trouble)]; }
  enum class Death { kKilled, kPowerCut };
  void crash(Broker& broker, Death death);
  void restart_later(Broker& broker);
  void end_a_leader(ClusterTrouble how);
  void restart_one();
  void exchange_disk(Broker& broker);
  void keep_a_follower_down(const Broker& but);
  void fill_disk(Broker& broker);
  void change_disk(Broker& broker);
  void damage_log(Broker& broker);
  void rot(Broker& broker);
  bool has_lack();
  void cut_streams(Broker& broker);
  void cut_from_quorum(Broker& broker);
  void isolate(Broker& broker);
  void alter_min_isr();
  [[nodiscard]] bool may_lower_min_isr_to_one() const;
  void delete_records();
  void move_partition();
  void submit_move(controller::MovePartition move);
  void submit_if_possible(controller::Command command);
  void elect_preferred();
  [[nodiscard]] bool is_whole() const;
  void send_away_and_back(const controller::Topic& topic, PartitionIndex partition);
  void maybe_leave_one_down();
  void report_death(const Broker& broker);
  [[nodiscard]] bool may_lack(const Broker& broker);
  void heal();

  // group_check.cc
  void check_offsets();
  void start_mixed_group(std::int32_t partitions);
  void check_mixed_group();

  // transaction_check.cc
  void start_transactions();
  void start_committed_readers();
  [[nodiscard]] bool has_open_transaction() const;
  void compare_open_transactions();
  void check_transactions();

  // scrub_check.cc
  void check_scrubbing();
  void check_both_damaged();
  bool rot_replica(NodeId node, const broker::PartitionStats& leader, bool is_cache_hit);
  [[nodiscard]] std::vector<std::pair<NodeId, broker::PartitionStats>> all_replicas() const;
  std::optional<std::string> find_unrepaired();
  void wait_for_repair();

  // replica_check.cc
  void compare_replicas();
  /// Whether every replica on a running broker has caught up with its leader.
  [[nodiscard]] bool has_converged() const;

  Random random_;
  const ClusterPlan plan_;
  const Scenario scenario_;
  ScriptedSource source_;
  Settings settings_;
  std::string cluster_id_;
  Scheduler scheduler_;
  ClusterOracle oracle_;
  LeaseOracle leases_{oracle_};
  std::size_t commands_under_way_ = 0;
  std::unique_ptr<MetadataQuorum> quorum_;
  ReplicaNetwork network_;
  std::map<NodeId, Broker> brokers_;
  std::unique_ptr<ClientSurroundings> clients_;
  std::vector<std::unique_ptr<IdempotentProducer>> producers_;
  std::vector<std::unique_ptr<PlainProducer>> plain_producers_;
  std::vector<std::unique_ptr<Consumer>> consumers_;
  GroupOracle group_oracle_;
  std::vector<std::unique_ptr<GroupMember>> members_;
  std::unique_ptr<GroupOperator> group_operator_;
  MixedGroupOracle mixed_oracle_{[this](const std::string& what) { oracle_.violate(what); }};
  std::vector<std::unique_ptr<MixedMember>> mixed_members_;
  TransactionOracle transaction_oracle_;
  std::vector<std::unique_ptr<TransactionalProducer>> transactors_;
  std::vector<std::unique_ptr<CommittedReader>> committed_readers_;
  std::vector<std::unique_ptr<Consumer>> past_consumers_;  // responses may still arrive
  std::unique_ptr<MirrorScenario> mirror_;
  std::unique_ptr<ShareScenario> share_groups_;
  std::unique_ptr<ConditionScenario> conditions_;
  ClusterRun run_;
  bool has_trouble_ = false;
  bool has_rot_ = false;  // the files of replicas may differ
  bool is_traced_ = false;
};

}  // namespace millrace::sim
