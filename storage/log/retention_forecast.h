#pragma once

#include <cstdint>
#include <span>

#include "base/ids.h"
#include "storage/log/log_config.h"
#include "storage/log/retention.h"
#include "storage/segment/log_segment.h"

/// What retention will do to a log, for metrics. Pure, and from memory alone: it reads no file.
namespace millrace::storage {

/// The forecast for a record that retention is not expected to delete.
inline constexpr std::int64_t kNeverMs = INT64_MAX;

/// How old one record is, and when retention deletes it if writing goes on as now.
struct RecordForecast {
  /// The timestamp of the next entry of the time index. If the index is not in memory, it is
  /// interpolated as if the segment had been written evenly. kNoTimestamp if unknown.
  TimestampMs written_by = kNoTimestamp;
  std::int64_t deleted_by_time_in_ms = kNeverMs;
  std::int64_t deleted_by_size_in_ms = kNeverMs;

  friend bool operator==(const RecordForecast&, const RecordForecast&) = default;
};

struct ForecastConditions {
  TimestampMs now;
  double bytes_per_second = 0;  // the append rate
  Offset read_end{INT64_MAX};   // see Log::apply_retention
};

/// Returns a default RecordForecast for an offset at or after the log end.
RecordForecast forecast_record(std::span<const LogSegment> segments, const LogConfig& config,
                               Offset offset, const ForecastConditions& conditions);

/// The same for a log of which only summaries are known.
RecordForecast forecast_summarized_record(std::span<const SegmentSummary> summaries,
                                          const LogConfig& config, Offset offset,
                                          const ForecastConditions& conditions);

/// The size at which retention stops the growth of a log; infinite where it does not.
double steady_log_bytes(const LogConfig& config, double bytes_per_second);

}  // namespace millrace::storage
