#pragma once

#include "base/clock.h"
#include "controller/metadata/subjects/tiers.h"
#include "storage/log/log.h"
#include "storage/log/retention.h"

namespace millrace::broker {

/// What a replica knows of its partition's records in the bucket. Part of the LocalReplica.
struct ReplicaTier {
  std::optional<controller::TierState> state;  // from the metadata
  // The TierHost sets these on a leader. The first two may be of an older manifest.
  std::vector<storage::SegmentSummary> summaries;
  storage::LeaderEpochCache epochs;
  std::optional<MonotonicTime> pending_since;  // see TierStats::pending_time
  TimestampMs copied_at = kNoTimestamp;        // see TierEndState
  Offset copied_reason_end{0};
  bool is_copying_all = false;  // the uploader replaces the tier

  /// Whether the metadata decides the log start offset.
  [[nodiscard]] bool owns_log_start(const storage::Log& log) const {
    return state || log.config().tier.is_enabled;
  }
  /// Whether the log lacks uploaded records, or has others in their place.
  [[nodiscard]] bool contradicts(const storage::Log& log) const;
  /// Whether the log is empty and has to get its producers from the manifest.
  [[nodiscard]] bool has_producers_for(const storage::Log& log) const;
  /// Whether the log has an open transaction with uploaded records. Only an unclean election loses
  /// such a marker.
  [[nodiscard]] bool has_decided_transaction_of(const storage::Log& log) const;
  /// Compaction stays below this offset, so that the bucket misses no tombstone.
  [[nodiscard]] Offset compaction_limit(const storage::Log& log) const;
  /// Returns both tiers from the log start on, for retention. The result is empty if neither
  /// the manifest nor the metadata has told the age of the uploaded records.
  [[nodiscard]] std::vector<storage::SegmentSummary> summaries_with(const storage::Log& log) const;
};

}  // namespace millrace::broker
