#pragma once

#include <cstdint>
#include <optional>

#include "base/backoff.h"
#include "broker/limits.h"
#include "broker/partition/replica_repair.h"

namespace millrace::broker {

/// Decides when one replica is due for compaction, and delays the next pass after a failed one.
/// Every replica compacts its own log; ShardCompaction runs the passes. Owned by the Partition.
class CompactionSchedule {
 public:
  /// Both arguments outlive the schedule.
  CompactionSchedule(LocalReplica& replica, ReplicaRepair& repair)
      : replica_(replica), repair_(repair) {}

  /// Returns the segments to compact; none if no pass is due.
  [[nodiscard]] storage::Compactable find_due(Now now) const;
  /// If compaction is due, starts writing the index files of the full segments, which compaction
  /// needs, without waiting for the next checkpoint. Returns true if compaction has to wait for
  /// these writes. See storage::LogCompactor::save_due_segments().
  bool save_segments(Now now);
  /// Records the outcome of a compaction pass. `error` is null unless the pass has failed.
  /// `is_complete` is true if the pass ran to its end.
  void on_pass_ended(const storage::Compaction& pass, const Error* error, bool is_complete,
                     Now now);
  /// Clears the last error and the retry backoff, because the truncation may have removed the
  /// records that made the last pass fail.
  void on_truncated();

  /// Returns nothing for a topic that is not compacted.
  [[nodiscard]] std::optional<CompactionStats> stats() const;

 private:
  [[nodiscard]] Offset limit() const;

  LocalReplica& replica_;
  ReplicaRepair& repair_;
  std::optional<Error> last_error_;
  Backoff retry_backoff_{kCompactionRetry, 64 * kCompactionRetry};
  MonotonicTime next_pass_;
};

}  // namespace millrace::broker
