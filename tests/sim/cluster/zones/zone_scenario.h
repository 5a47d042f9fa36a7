#pragma once

#include <functional>

#include "tests/sim/cluster/scenario.h"

namespace millrace::sim {

/// Cuts and delays the links between six brokers in three zones, one fault after the other. Clients
/// reach all brokers. In a run without other faults it checks Z3 and Z4 of docs/invariants.md, and
/// has the LeaseOracle check Z2.
class ZoneScenario final : public Scenario {
 public:
  explicit ZoneScenario(const ScenarioContext& context)
      : cluster_(context.cluster), workload_(context.workload), random_(context.random.fork()) {}

  void inject_faults() override;

 private:
  using Links = std::function<bool(NodeId from, NodeId to)>;
  struct Cut {
    std::string_view name;
    Links links;
    bool leaves_majority = true;  // of the voters, and of each partition's replicas
  };

  Cut draw_cut();
  void cut();
  void spike();
  void for_each_link(const Links& links, const std::function<void(NodeId, NodeId)>& action) const;
  void expect_within(Duration time, const std::function<bool()>& condition,
                     const std::string& violation) const;
  [[nodiscard]] bool holds_everywhere(bool (*condition)(const controller::Partition&)) const;
  [[nodiscard]] MonotonicTime now() const { return cluster_.now(); }

  SimCluster& cluster_;
  const MainWorkload& workload_;
  Random random_;
};

}  // namespace millrace::sim
