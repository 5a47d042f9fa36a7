#pragma once

#include <memory>
#include <vector>

#include "tests/sim/cluster/groups/group_member.h"
#include "tests/sim/cluster/groups/group_operator.h"
#include "tests/sim/cluster/groups/mixed_member.h"
#include "tests/sim/cluster/scenario.h"

namespace millrace::sim {

/// Runs a classic consumer group with an operator, and in some runs a second group that mixes both
/// protocols.
class GroupScenario final : public Scenario {
 public:
  explicit GroupScenario(const ScenarioContext& context)
      : cluster_(context.cluster), random_(context.random) {}

  static controller::NewTopic topic(const ClusterPlan& plan);
  void start() override;
  void on_faults_ended() override { group_operator_->finish(); }
  void finish() override;
  void check_idle() override;
  void add_counts(EventCounts& counts) const override;
  [[nodiscard]] std::string describe() const override;

 private:
  void start_mixed_group();
  void check_mixed_group();
  [[nodiscard]] bool has_settled_group() const;

  SimCluster& cluster_;
  Random& random_;
  GroupOracle group_oracle_{[this](const std::string& what) { cluster_.violate(what); }};
  std::vector<std::unique_ptr<GroupMember>> members_;
  std::unique_ptr<GroupOperator> group_operator_;
  MixedGroupOracle mixed_oracle_{[this](const std::string& what) { cluster_.violate(what); }};
  std::vector<std::unique_ptr<MixedMember>> mixed_members_;
};

}  // namespace millrace::sim
