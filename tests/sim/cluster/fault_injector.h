#pragma once

#include <optional>

#include "tests/sim/cluster/main_workload.h"
#include "tests/sim/cluster/sim_cluster.h"

namespace millrace::sim {

/// Injects the random faults that the plan enables. It never destroys the last copy of an
/// acknowledged record. Owner: the ClusterWorld.
class FaultInjector {
 public:
  FaultInjector(SimCluster& cluster, MainWorkload& workload, Random& random)
      : cluster_(cluster), workload_(workload), random_(random) {}

  void start();
  void inject(ClusterTrouble trouble, SimBroker& broker);
  void end_a_leader(ClusterTrouble how);
  /// Ends all faults. One broker may stay down if the others are enough.
  void heal();
  [[nodiscard]] const TroubleCounts& counts() const { return counts_; }

 private:
  /// A disk may lack acknowledged records, until all its replicas are in the ISR again.
  struct Loss {
    NodeId node;
    Offset metadata_end;  // at the time of the loss
  };

  void note(ClusterTrouble trouble) { ++counts_[static_cast<std::size_t>(trouble)]; }
  void inject_next();
  void elect_preferred();
  void fill_disk(SimBroker& broker);
  void exchange_disk(SimBroker& broker);
  void keep_a_follower_down(const SimBroker& but);
  bool may_have_lost_records();
  [[nodiscard]] bool may_lower_min_isr_to_one() const;
  bool try_allow_loss(const SimBroker& broker);
  void corrupt_log_tail(SimBroker& broker);
  void corrupt_closed_segment(SimBroker& broker);
  void cut_streams(SimBroker& broker);
  void cut_from_quorum(SimBroker& broker);
  void isolate(SimBroker& broker);
  void alter_min_isr();
  void move_partition();
  void submit_move(controller::MovePartition move);
  void send_away_and_back(const controller::Topic& topic, PartitionIndex partition);
  void delete_records();
  void maybe_leave_one_down();

  SimCluster& cluster_;
  MainWorkload& workload_;
  Random& random_;
  TroubleCounts counts_{};
  bool is_active_ = false;
  std::optional<Loss> loss_;
  bool has_corrupt_segment_ = false;  // which its broker may never detect
};

}  // namespace millrace::sim
