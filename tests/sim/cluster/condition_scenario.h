#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "proto/kafka/messages/fetch.h"
#include "tests/sim/cluster/conditional_writer.h"
#include "tests/sim/cluster/metadata_quorum.h"

namespace millrace::sim {

inline constexpr const char* kConditionalTopic = "accounts";

/// Runs conditional writers on a topic of their own while the cluster suffers its faults. The seed
/// chooses compaction, retention and the limits of the index. A reader tells the oracle of the
/// batches whose acknowledgements were lost. Owner: the ClusterWorld.
class ConditionScenario {
 public:
  /// Runs events until `done` returns true. Returns false if that takes longer than `most`.
  using RunUntil = std::function<bool(Duration most, const std::function<bool()>& done)>;

  ConditionScenario(const ClientSurroundings& clients, MetadataQuorum& quorum, RunUntil run_until,
                    Random random);

  /// Creates the topic, and starts the clients.
  void start();
  /// Stops the clients, and checks that a lone writer succeeds. Requires: the faults are healed.
  ConditionCounts finish();
  [[nodiscard]] bool is_compacted() const { return is_compacted_; }
  [[nodiscard]] std::string describe() const;

 private:
  void configure();
  void fetch();
  void delete_old_records();
  void on_fetched(const kafka::FetchResponse::PartitionData& data);

  ClientSurroundings clients_;
  MetadataQuorum& quorum_;
  const RunUntil run_until_;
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
