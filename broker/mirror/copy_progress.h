#pragma once

#include <cstdint>

#include "base/recent_rate.h"
#include "broker/mirror/mirror_limits.h"
#include "broker/mirror/mirror_stats.h"
#include "broker/ports.h"

namespace millrace::broker {

/// How far a mirrored partition is behind its source, in offsets and in time. Owned by a
/// PartitionCopy.
class CopyProgress {
 public:
  /// `caught_up_at` is the time in the metadata.
  explicit CopyProgress(TimestampMs caught_up_at) : caught_up_at_(caught_up_at) {}

  /// What one response to a fetch has shown.
  struct Step {
    Offset source_end;
    TimestampMs seen_at;
    Offset copied_end;
    std::int64_t copied_offsets = 0;  // that its batches span
  };

  /// A fetch has returned these bounds of the source's log.
  void on_fetched(Offset source_start, Offset source_end, MonotonicTime now);
  /// The copy is committed up to the end of `step`.
  void on_committed(const Step& step, MonotonicTime now);
  void on_source_start(Offset start) { source_start_ = start; }
  void on_source_end(Offset end) { source_end_ = end; }

  [[nodiscard]] bool has_committed() const { return target_ != kNoOffset; }
  [[nodiscard]] TimestampMs caught_up_at() const { return caught_up_at_; }
  /// The log start offset of the source, or kNoOffset before the first fetch.
  [[nodiscard]] Offset source_start() const { return source_start_; }
  [[nodiscard]] Offset source_end() const { return source_end_; }
  /// Sets the fields that depend on the source. Requires: `stats.copied_end` is set.
  void fill(CopyStats& stats, TimestampMs now) const;

 private:
  TimestampMs caught_up_at_;
  Offset source_start_ = kNoOffset;
  Offset source_end_ = kNoOffset;
  /// Under constant writes a copy may never reach the current end of the source. It is caught up as
  /// of `target_seen_at_` when it reaches this earlier end.
  Offset target_ = kNoOffset;
  TimestampMs target_seen_at_ = kNoTimestamp;
  std::int64_t copied_offsets_ = 0;
  Offset highest_source_end_{0};
  RecentRate copy_rate_{kCopyRateMemory};
  RecentRate write_rate_{kCopyRateMemory};
};

}  // namespace millrace::broker
