#pragma once

#include <memory>
#include <string>
#include <vector>

#include "proto/kafka/messages/fetch.h"
#include "tests/sim/cluster/conditions/conditional_writer.h"
#include "tests/sim/cluster/scenario.h"

namespace millrace::sim {

inline constexpr const char* kConditionalTopic = "accounts";

/// Runs conditional writers on a topic of their own while the cluster suffers its faults. The seed
/// chooses compaction, retention and the limits of the index. A reader tells the oracle of the
/// batches whose acknowledgements were lost.
class ConditionScenario final : public Scenario {
 public:
  explicit ConditionScenario(const ScenarioContext& context);

  /// Creates the topic, and starts the clients.
  void start() override;
  /// Stops the clients, and checks that a lone writer succeeds.
  void on_recovered() override;
  void add_counts(EventCounts& counts) const override {
    counts.add(kConditionEventNames, oracle_.counts());
  }
  [[nodiscard]] std::string describe() const override;

 private:
  void configure();
  void fetch();
  void delete_old_records();
  void on_fetched(const kafka::FetchResponse::PartitionData& data);

  ClientSurroundings clients_;
  SimCluster& cluster_;
  Random random_;
  const bool is_compacted_;
  const bool has_deletions_;  // by retention and DeleteRecords
  ConditionOracle oracle_;
  ClusterClient reader_;
  std::optional<ClusterClient::Leader> leader_;
  Offset position_{0};
  bool is_finished_ = false;
  std::vector<std::unique_ptr<ConditionalWriter>> writers_;
};

}  // namespace millrace::sim
