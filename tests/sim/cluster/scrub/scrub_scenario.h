#pragma once

#include <array>
#include <optional>
#include <string>

#include "tests/sim/cluster/scenario.h"
#include "tests/sim/cluster/scrub/disk_rot.h"

namespace millrace::sim {

/// In runs with ClusterPlan::has_rot, corrupts the files of running brokers after the other faults,
/// and checks the repairs.
class ScrubScenario final : public Scenario {
 public:
  explicit ScrubScenario(const ScenarioContext& context)
      : cluster_(context.cluster),
        random_(context.random),
        workload_(context.workload),
        faults_(context.faults) {}

  void finish() override;
  void check_last() override;
  [[nodiscard]] bool has_corrupted_files() const override { return has_corrupted_files_; }
  void add_counts(EventCounts& counts) const override { counts.add(kRotNames, counts_); }

 private:
  bool corrupt_replica(NodeId node, const broker::PartitionStats& leader, bool is_cache_hit);
  std::optional<std::string> find_unrepaired();
  void wait_for_repair();

  SimCluster& cluster_;
  Random& random_;
  MainWorkload& workload_;
  FaultInjector& faults_;
  std::array<std::uint64_t, kRotNames.size()> counts_{};
  bool has_corrupted_files_ = false;
};

}  // namespace millrace::sim
