#pragma once

#include <cstddef>
#include <span>

#include "base/ids.h"
#include "storage/log/log_config.h"
#include "storage/segment/log_segment.h"

/// Which log is due for compaction. Pure functions.
namespace millrace::storage {

/// The part of a log that can be compacted now.
struct Compactable {
  std::size_t segments = 0;  // from the first on, the clean ones included
  double dirty_ratio = 0;    // share of their bytes that was never compacted
  /// A record has waited for longer than max.compaction.lag.ms.
  bool is_overdue = false;

  /// Whether the log needs a compaction pass.
  [[nodiscard]] bool is_due(const LogConfig& config) const {
    return is_overdue || (dirty_ratio > 0 && dirty_ratio >= config.min_dirty_ratio);
  }
};

/// `segments` start at the log's first segment. The last one is excluded, because the active
/// segment is never compacted. So are segments that are not committed or are younger than
/// min.compaction.lag.ms.
Compactable find_compactable(std::span<const LogSegment> segments, Offset compacted_end,
                             Offset high_watermark, const LogConfig& config, TimestampMs now);

}  // namespace millrace::storage
