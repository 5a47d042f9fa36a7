#include "storage/log/retention.h"

namespace millrace::storage {
namespace {

/// `newer_bytes` is the size of the log after the segment. A negative limit is no limit.
bool exceeds_limits(const SegmentSummary& segment, std::uint64_t newer_bytes, TimestampMs now,
                    std::int64_t age_ms_max, std::int64_t bytes_max) {
  const TimestampMs time = segment.youngest_time;
  return (age_ms_max >= 0 && time != kNoTimestamp && now - time > age_ms_max) ||
         (bytes_max >= 0 && newer_bytes >= static_cast<std::uint64_t>(bytes_max));
}

}  // namespace

Offset retention_start(std::span<const SegmentSummary> segments, const LogConfig& config,
                       TimestampMs now, Offset high_watermark, Offset read_end) {
  std::uint64_t newer_bytes = 0;
  for (const SegmentSummary& segment : segments) newer_bytes += segment.bytes;
  Offset start = kNoOffset;
  for (const SegmentSummary& segment : segments) {
    newer_bytes -= segment.bytes;
    const bool waits_for_groups =
        segment.end_offset > read_end &&
        !exceeds_limits(segment, newer_bytes, now, config.retention_groups_max_ms,
                        config.retention_groups_max_bytes);
    if (segment.bytes == 0 || segment.end_offset > high_watermark || waits_for_groups) break;
    if (exceeds_limits(segment, newer_bytes, now, config.retention_ms, config.retention_bytes)) {
      start = segment.end_offset;
    } else if (!config.compacts || segment.has_timestamps) {
      break;
    }  // else compaction has emptied the segment: it is deleted with the next one
  }
  return start;
}

}  // namespace millrace::storage
