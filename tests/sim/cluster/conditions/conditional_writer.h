#pragma once

#include <optional>
#include <string>
#include <vector>

#include "proto/kafka/messages/produce.h"
#include "tests/sim/cluster/cluster_client.h"
#include "tests/sim/cluster/conditions/condition_oracle.h"

namespace millrace::sim {

/// Writes one conditional batch at a time to partition 0. It takes its offsets from the oracle
/// instead of a consumer, and often takes old ones. An idempotent writer retries a batch until it
/// is acknowledged or refused, and bumps its epoch after a refusal, as Kafka's clients do.
class ConditionalWriter {
 public:
  enum class Kind : std::uint8_t {
    kPlain,       // sends each batch once, with keys that other writers use too
    kIdempotent,  // the same keys
    kOwnKey,      // idempotent, and alone on its key, so it must never get a conflict (C2, C3)
  };

  ConditionalWriter(const ClientSurroundings& around, Random random, ConditionOracle& oracle,
                    Kind kind, int number);

  /// Creates no more batches, but finishes the current one.
  void finish() { is_finishing_ = true; }
  [[nodiscard]] bool is_done() const { return is_finishing_ && !batch_; }
  /// Sends this batch, and returns its number. Requires: is_done().
  BatchNumber write(std::vector<ConditionalRecord> records);
  [[nodiscard]] std::string describe() const;

 private:
  struct Batch {
    BatchNumber number;
    SharedBytes bytes;
    bool has_unknown_attempt = false;  // an earlier attempt may have been stored
  };

  void write_later();
  ConditionalRecord draw_record();
  void send();
  void on_response(const std::optional<kafka::ProduceResponse>& response);
  void on_refused(const std::string& message);

  ClusterClient client_;
  ConditionOracle& oracle_;
  const Kind kind_;
  const int number_;
  std::optional<ClusterClient::Leader> leader_;
  std::optional<Batch> batch_;
  std::int16_t epoch_ = 0;
  std::int32_t sequence_ = 0;
  /// A batch that was refused since the last acknowledgement may be stored by an earlier attempt.
  bool may_have_unknown_record_ = false;
  bool was_refused_ = false;
  bool is_finishing_ = false;
  std::string last_error_;
};

}  // namespace millrace::sim
