#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string_view>
#include <vector>

#include "tests/sim/cluster/cluster_oracle.h"

namespace millrace::sim {

struct ConditionalRecord {
  std::int64_t key = 0;
  std::optional<Offset> if_offset{};
  std::optional<Offset> unchanged_after{};
  bool is_tombstone = false;
};

enum class ConditionEvent : std::uint8_t {
  kStored,
  kConflict,
  kLookBack,
  kDeleted,
  kPurged,
  kBeyondBytes,
  kBeyondMemory
};
inline constexpr auto kConditionEventNames = std::to_array<std::string_view>(
    {"conditional batch stored", "conflict", "look-back", "too old: records deleted",
     "too old: tombstones removed", "too old: beyond the look-back",
     "too old: beyond the index's memory"});
using ConditionCounts = std::array<std::uint64_t, kConditionEventNames.size()>;

/// Checks C1 of docs/invariants.md for one partition. It remembers every batch that was
/// acknowledged or read, so it still knows the records that retention and compaction have removed.
/// Owner: the ConditionScenario.
class ConditionOracle {
 public:
  explicit ConditionOracle(ClusterOracle& cluster) : cluster_(cluster) {}

  /// Registers a batch that is about to be sent.
  BatchNumber new_batch(std::vector<ConditionalRecord> records);
  /// The batch was acknowledged or read at this offset.
  void on_committed(BatchNumber number, Offset base_offset);
  /// The only attempt to send the batch was refused.
  void on_refused(BatchNumber number);
  void count(ConditionEvent event) { ++counts_[static_cast<std::size_t>(event)]; }

  [[nodiscard]] bool is_committed(BatchNumber number) const {
    return batch(number).base_offset != kNoOffset;
  }
  [[nodiscard]] const std::vector<ConditionalRecord>& records_of(BatchNumber number) const {
    return batch(number).records;
  }
  /// The offset after the last record that is known to be committed.
  [[nodiscard]] Offset end() const { return end_; }
  /// Returns -1 for a key without a known record.
  [[nodiscard]] Offset last_offset_of(std::int64_t key) const;
  [[nodiscard]] const ConditionCounts& counts() const { return counts_; }

 private:
  struct Batch {
    std::vector<ConditionalRecord> records;
    Offset base_offset = kNoOffset;
    bool is_refused = false;
  };

  [[nodiscard]] const Batch& batch(BatchNumber number) const {
    return batches_.at(static_cast<std::size_t>(number));
  }
  void add_record(const ConditionalRecord& record, Offset offset);

  ClusterOracle& cluster_;
  std::vector<Batch> batches_;
  /// For each key, the offsets of its records with their millrace.if.key.unchanged.after.
  std::map<std::int64_t, std::map<Offset, std::optional<Offset>>> keys_;
  std::set<Offset> offsets_;
  Offset end_{0};
  ConditionCounts counts_{};
};

}  // namespace millrace::sim
