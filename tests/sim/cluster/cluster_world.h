#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "tests/sim/cluster/scenario.h"

namespace millrace::sim {

/// The statistics of one run.
struct ClusterRun {
  std::uint64_t events = 0;
  Duration simulated{};
  std::uint64_t acked_records = 0;
  std::uint64_t leader_changes = 0;
  EventCounts counts;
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
  ClusterWorld(std::uint64_t seed, const TroubleNames& without, ScenarioFlags scenarios,
               ClusterOracle::OnViolation on_violation);

  ClusterRun run();
  /// Prints the events of the run to standard output.
  void trace() { cluster_.trace(); }
  /// Returns the state of the brokers and clients as readable text.
  [[nodiscard]] std::string describe() const;

 private:
  void start();
  void run_faults();
  void finish();
  void compare_replicas_later();

  Random random_;
  const ClusterPlan plan_;
  SimCluster cluster_;
  MainWorkload workload_{cluster_, random_};
  FaultInjector faults_{cluster_, workload_, random_};
  TransactionOracle transactions_{[this](const std::string& what) { cluster_.violate(what); }};
  std::vector<std::unique_ptr<Scenario>> scenarios_;
};

}  // namespace millrace::sim
