#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "broker/share/share_state.h"

namespace millrace::broker {

/// Returns why a topic cannot take dead letters, or nothing if it can.
std::optional<std::string> why_no_dead_letters(MetadataView& metadata,
                                               const controller::Topic& topic);

/// Writes the dead letters of one share-partition, a batch at a time, and finishes their records
/// when the batch is committed. It repeats a batch until then, so a letter may come twice. Owned by
/// the SharePartition.
class DeadLetterWriter {
 public:
  /// The references outlive the writer. `on_change` is called after each response.
  DeadLetterWriter(ShardContext& shard, ShareClient& client, const SharePartitionId& id,
                   const ShareConfig& config, ShareState& state, std::function<void()> on_change);
  ~DeadLetterWriter();
  DeadLetterWriter(const DeadLetterWriter&) = delete;
  DeadLetterWriter& operator=(const DeadLetterWriter&) = delete;

  /// Takes the next step. To be called after each change of the state, and each tick.
  void advance();

 private:
  /// Returns null if the topic cannot take letters now.
  const controller::Topic* find_topic();
  void create_topic();
  void read_originals(Offset from);
  void write(const BytesChain* originals);
  void on_written(kafka::KafkaError error, Offset end);
  void pause(Duration time, const std::string& problem);

  ShardContext& shard_;
  ShareClient& client_;
  const SharePartitionId& id_;
  const ShareConfig& config_;
  ShareState& state_;
  const std::function<void()> on_change_;
  /// The records of the next batch, which is written once `version_` of this state is durable.
  std::vector<ShareSnapshot::Run> runs_;
  ShareStateId state_id_ = kNoShareState;
  std::uint64_t version_ = 0;
  std::optional<ShareClient::Token> request_;
  MonotonicTime retry_at_;
  std::optional<MonotonicTime> unreachable_since_;
  std::string problem_;  // the last one that was logged
};

}  // namespace millrace::broker
