#pragma once

#include "tests/sim/cluster/scenario.h"
#include "tests/sim/cluster/tier/ledger_client.h"

namespace millrace::sim {

/// The cluster makes a backup every few seconds, keeps it shortly, and sweeps. A topic is deleted
/// and restored. In some runs another cluster claims the store, and gives it up later.
class BackupScenario final : public Scenario {
 public:
  explicit BackupScenario(const ScenarioContext& context)
      : cluster_(context.cluster), random_(context.random) {}

  static controller::NewTopic topic(const ClusterPlan& plan);
  void start() override;
  void finish() override;
  void check_idle() override;
  void on_image(const controller::MetadataImage& image) override;
  void add_counts(EventCounts& counts) const override;
  [[nodiscard]] std::string describe() const override { return ledger_.describe(); }

 private:
  void adopt_later();

  SimCluster& cluster_;
  Random& random_;
  BackupOracle oracle_{cluster_};
  LedgerClient ledger_{cluster_, oracle_, random_.fork()};
};

}  // namespace millrace::sim
