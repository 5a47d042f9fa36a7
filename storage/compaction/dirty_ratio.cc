#include "storage/compaction/dirty_ratio.h"

namespace millrace::storage {

Compactable find_compactable(std::span<const LogSegment> segments, Offset compacted_end,
                             Offset high_watermark, const LogConfig& config, TimestampMs now) {
  Compactable found;
  std::uint64_t clean_bytes = 0;
  std::uint64_t dirty_bytes = 0;
  for (const LogSegment& segment : segments.first(segments.size() - 1)) {
    const bool is_dirty = segment.end_offset > compacted_end;
    const bool has_time = segment.max_timestamp != kNoTimestamp;
    const std::int64_t age = has_time ? now - segment.max_timestamp : INT64_MAX;
    const std::int64_t lag = config.min_compaction_lag_ms;
    const bool is_young = is_dirty && lag > 0 && age < lag;
    if (segment.end_offset > high_watermark || is_young) break;
    ++found.segments;
    (is_dirty ? dirty_bytes : clean_bytes) += segment.bytes;
    // A segment's first record has waited longest. Its append time is unknown after a restart.
    const bool has_begin = segment.first_append != kNoTimestamp;
    const std::int64_t waited = has_begin ? now - segment.first_append : has_time ? age : 0;
    if (is_dirty && waited >= config.max_compaction_lag_ms) found.is_overdue = true;
  }
  if (dirty_bytes > 0) {
    found.dirty_ratio =
        static_cast<double>(dirty_bytes) / static_cast<double>(dirty_bytes + clean_bytes);
  }
  return found;
}

}  // namespace millrace::storage
