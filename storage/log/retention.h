#pragma once

#include <cstdint>
#include <span>

#include "storage/log/log_config.h"

namespace millrace::storage {

/// What retention needs to know of a segment, wherever that is stored.
struct SegmentSummary {
  std::uint64_t bytes = 0;
  Offset end_offset;
  TimestampMs youngest_time = kNoTimestamp;
  bool has_timestamps = true;  // if not, `youngest_time` is the time of the last append
};

/// Returns the offset below which retention by time and size deletes the segments, or kNoOffset.
/// `segments` are the whole log, oldest first. Records from `high_watermark` on stay. So do those
/// from `read_end` on, within the limits of LogConfig::retention_groups.
Offset retention_start(std::span<const SegmentSummary> segments, const LogConfig& config,
                       TimestampMs now, Offset high_watermark, Offset read_end);

}  // namespace millrace::storage
