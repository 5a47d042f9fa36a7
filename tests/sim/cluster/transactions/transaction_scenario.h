#pragma once

#include <memory>
#include <vector>

#include "tests/sim/cluster/scenario.h"
#include "tests/sim/cluster/transactions/committed_reader.h"
#include "tests/sim/cluster/transactions/transactional_producer.h"

namespace millrace::sim {

/// Runs transactional producers and read_committed consumers on a topic of their own.
class TransactionScenario final : public Scenario {
 public:
  explicit TransactionScenario(const ScenarioContext& context)
      : cluster_(context.cluster), random_(context.random), oracle_(context.transactions) {}

  static controller::NewTopic topic(const ClusterPlan& plan);
  void start() override;
  void finish() override;
  void add_counts(EventCounts& counts) const override;
  [[nodiscard]] std::string describe() const override;

 private:
  void start_readers();
  [[nodiscard]] bool has_open_transaction() const;

  SimCluster& cluster_;
  Random& random_;
  TransactionOracle& oracle_;
  std::vector<std::unique_ptr<TransactionalProducer>> producers_;
  std::vector<std::unique_ptr<CommittedReader>> readers_;
};

}  // namespace millrace::sim
