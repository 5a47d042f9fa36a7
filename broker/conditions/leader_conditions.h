#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "broker/conditions/look_back.h"

namespace millrace::broker {

/// What the conditions of all partitions of a shard share. Part of the PartitionContext.
struct ShardConditions {
  KeyIndexMemory memory;
  std::uint64_t look_back_bytes_max = 0;  // millrace.conditions.lookback.bytes
  std::vector<KeyScan> scans;             // ShardReads starts them at the end of the event
};

struct ConditionFailure {
  /// kInvalidRecord, or kNotEnoughReplicas, which clients retry, while the leader looks back.
  Error error;
  std::optional<std::int32_t> record_index{};
  ConditionResult result = ConditionResult::kNone;
};

/// Checks the conditions of batches against the log of a leader, uncommitted records included: if
/// those are truncated, then so is every record that was accepted after them. The index of keys
/// begins with the first condition on a key, and is only in memory. Owned by the LeaderRole.
///
/// Invariant: an index that is used ends at the log end offset, and has every key from its floor
/// on, except those that retention or compaction have removed.
class LeaderConditions {
 public:
  /// `shard` outlives this object, and all calls are for the same log.
  explicit LeaderConditions(ShardConditions& shard) : shard_(shard) {}

  /// Returns why the batch must not be appended now, if it must not. A retry of a batch that is
  /// stored has to be recognized before, or it would conflict with itself.
  std::optional<ConditionFailure> check(const BatchConditions& batch, storage::Log& log,
                                        MonotonicTime now);
  /// To be called for each appended batch. `batch` is null if its keys are unknown, for example
  /// because the topic has no conditions.
  void on_appended(const BatchConditions* batch, const storage::AppendResult& appended,
                   MonotonicTime now) {
    if (index_) add_to_index(batch, appended, now);
  }
  /// The log has dropped its unwritten records.
  void on_write_failed(const storage::Log& log);
  void on_scanned(const KeyScan& scan, Result<ScannedKeys> scanned, MonotonicTime now);

 private:
  struct Index {
    Index(ShardConditions& shard, storage::Log& log, std::uint64_t salt)
        : keys(shard.memory, log.log_end(), salt), look_back(log, keys, shard.scans) {}

    RecentKeys keys;
    LookBack look_back;
  };

  void add_to_index(const BatchConditions* batch, const storage::AppendResult& appended,
                    MonotonicTime now);
  std::optional<ConditionFailure> check_reach(const BatchConditions::Key& oldest,
                                              const storage::Log& log, MonotonicTime now);

  ShardConditions& shard_;
  std::unique_ptr<Index> index_;
};

}  // namespace millrace::broker
