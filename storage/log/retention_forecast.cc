#include "storage/log/retention_forecast.h"

#include <algorithm>
#include <limits>

namespace millrace::storage {
namespace {

constexpr double kUnbounded = std::numeric_limits<double>::infinity();
/// A forecast beyond this counts as never.
constexpr double kForecastMsMax = 100 * 365 * 86'400'000.0;

TimestampMs interpolated_time(const LogSegment& segment, std::int64_t place) {
  const std::int64_t steps = segment.end_offset - segment.files->base_offset - 1;
  if (segment.first_timestamp < TimestampMs(0) || place >= steps) return youngest_time(segment);
  const auto span = static_cast<double>(segment.max_timestamp - segment.first_timestamp);
  return segment.first_timestamp +
         static_cast<std::int64_t>(span * static_cast<double>(place) / static_cast<double>(steps));
}

TimestampMs written_by(const LogSegment& segment, Offset offset) {
  const std::int64_t place = offset - segment.files->base_offset;
  if (place <= 0 && segment.first_timestamp != kNoTimestamp) return segment.first_timestamp;
  if (segment.index == nullptr || place < segment.index->first_covered_offset())
    return interpolated_time(segment, place);
  const auto& times = segment.index->times();
  const auto next = std::partition_point(
      times.begin(), times.end(), [&](const auto& entry) { return entry.relative_offset < place; });
  return next == times.end() ? youngest_time(segment) : next->timestamp;
}

/// Retention deletes whole segments in order, so these values decide for all records of a segment.
struct SegmentRetentionState {
  TimestampMs youngest = kNoTimestamp;  // of this segment and all earlier ones
  double newer_bytes = 0;               // negative: the bytes left until the segment is full
};

double ms_until_older_than(std::int64_t limit_ms, const SegmentRetentionState& standing,
                           TimestampMs now) {
  if (limit_ms < 0 || standing.youngest == kNoTimestamp) return kUnbounded;
  return static_cast<double>(limit_ms) + static_cast<double>(standing.youngest.value()) -
         static_cast<double>(now.value());
}

double ms_until_followed_by(std::int64_t limit_bytes, const SegmentRetentionState& standing,
                            double bytes_per_second) {
  if (limit_bytes < 0) return kUnbounded;
  const double missing = static_cast<double>(limit_bytes) - standing.newer_bytes;
  if (missing <= 0 || limit_bytes == 0) return 0;
  return bytes_per_second > 0 ? 1000 * missing / bytes_per_second : kUnbounded;
}

std::int64_t whole_ms(double ms) {
  return ms > kForecastMsMax ? kNeverMs : static_cast<std::int64_t>(std::max(ms, 0.0));
}

double full_segment_bytes(const LogConfig& config, double bytes_per_second) {
  return std::min<double>(config.segment_bytes,
                          bytes_per_second * static_cast<double>(config.segment_ms) / 1000);
}

double bytes_within(std::int64_t limit_ms, std::int64_t limit_bytes, double bytes_per_second) {
  return std::min(
      limit_ms < 0 ? kUnbounded : bytes_per_second * static_cast<double>(limit_ms) / 1000,
      limit_bytes < 0 ? kUnbounded : static_cast<double>(limit_bytes));
}

RecordForecast forecast_deletion(TimestampMs written, const SegmentRetentionState& standing,
                                 const LogConfig& config, Offset offset,
                                 const ForecastConditions& conditions) {
  RecordForecast forecast{.written_by = written};
  if (!config.delete_by_retention) return forecast;
  const auto& [now, rate, read_end] = conditions;
  const double held_ms =
      offset < read_end
          ? 0
          : std::min(ms_until_older_than(config.retention_groups_max_ms, standing, now),
                     ms_until_followed_by(config.retention_groups_max_bytes, standing, rate));
  forecast.deleted_by_time_in_ms =
      whole_ms(std::max(held_ms, ms_until_older_than(config.retention_ms, standing, now)));
  forecast.deleted_by_size_in_ms =
      whole_ms(std::max(held_ms, ms_until_followed_by(config.retention_bytes, standing, rate)));
  return forecast;
}

}  // namespace

RecordForecast forecast_record(std::span<const LogSegment> segments, const LogConfig& config,
                               Offset offset, const ForecastConditions& conditions) {
  const LogSegment* holder = nullptr;
  SegmentRetentionState standing;
  for (const LogSegment& segment : segments) {
    if (holder != nullptr) {
      standing.newer_bytes += static_cast<double>(segment.bytes);
      continue;
    }
    standing.youngest = std::max(standing.youngest, youngest_time(segment));
    if (offset < segment.end_offset) holder = &segment;
  }
  if (holder == nullptr) return {};
  if (holder == &segments.back()) {
    standing.newer_bytes =
        std::min(0.0, static_cast<double>(holder->bytes) -
                          full_segment_bytes(config, conditions.bytes_per_second));
  }
  return forecast_deletion(written_by(*holder, offset), standing, config, offset, conditions);
}

RecordForecast forecast_summarized_record(std::span<const SegmentSummary> summaries,
                                          const LogConfig& config, Offset offset,
                                          const ForecastConditions& conditions) {
  const auto holder = std::ranges::upper_bound(summaries, offset, {}, &SegmentSummary::end_offset);
  if (holder == summaries.end()) return {};
  SegmentRetentionState state;
  for (const SegmentSummary& each : std::span(summaries.begin(), holder + 1))
    state.youngest = std::max(state.youngest, each.youngest_time);
  for (const SegmentSummary& each : std::span(holder + 1, summaries.end()))
    state.newer_bytes += static_cast<double>(each.bytes);
  return forecast_deletion(holder->youngest_time, state, config, offset, conditions);
}

double steady_log_bytes(const LogConfig& config, double bytes_per_second) {
  if (!config.delete_by_retention) return kUnbounded;
  double kept = bytes_within(config.retention_ms, config.retention_bytes, bytes_per_second);
  if (!config.retention_groups.empty()) {
    kept = std::max(kept, bytes_within(config.retention_groups_max_ms,
                                       config.retention_groups_max_bytes, bytes_per_second));
  }
  return kept + full_segment_bytes(config, bytes_per_second);
}

}  // namespace millrace::storage
