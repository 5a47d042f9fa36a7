#include "storage/tier/tier_retention.h"

#include <algorithm>

namespace millrace::storage {

namespace {

std::uint64_t bytes_in_range(const LogSegment& segment, Offset from, Offset limit) {
  const Offset base = segment.files->base_offset;
  const std::int64_t offsets = std::min(limit, segment.end_offset) - std::max(from, base);
  if (offsets <= 0) return 0;
  const double share =
      static_cast<double>(offsets) / static_cast<double>(segment.end_offset - base);
  return std::max<std::uint64_t>(
      1, static_cast<std::uint64_t>(share * static_cast<double>(segment.bytes)));
}

/// After a restart, only the timestamps of the records may be known.
TimestampMs last_append_time(const LogSegment& segment) {
  return segment.last_append != kNoTimestamp ? segment.last_append : segment.max_timestamp;
}

bool exceeds_local_limits(const TierConfig& config, std::int64_t age_ms, std::uint64_t bytes) {
  return (config.local_retention_ms >= 0 && age_ms > config.local_retention_ms) ||
         (config.local_retention_bytes >= 0 &&
          std::cmp_greater_equal(bytes, config.local_retention_bytes));
}

}  // namespace

std::vector<SegmentSummary> coarse_summaries(std::span<const TierEntry> entries) {
  const std::size_t group_max = entries.size() / 16 + 1;
  std::vector<SegmentSummary> summaries;
  for (std::size_t done = 0; done < entries.size();) {
    const std::size_t count = std::min({done + 1, group_max, entries.size() - done});
    const TierEntry group = summarize(TierPart::kPage, entries.subspan(done, count));
    summaries.push_back({group.record_bytes, group.end, group.youngest_time});
    done += count;
  }
  return summaries;
}

void add_local_summaries(const Log& log, Offset from, Offset limit,
                         std::vector<SegmentSummary>& summaries) {
  for (const LogSegment& segment : log.segments()) {
    if (const std::uint64_t bytes = bytes_in_range(segment, from, limit); bytes > 0)
      summaries.push_back({bytes, segment.end_offset, youngest_time(segment)});
  }
}

std::uint64_t estimated_bytes(const Log& log, Offset from, Offset limit) {
  std::uint64_t bytes = 0;
  for (std::size_t number = log.segments().number_of(from); number < log.segments().size();
       ++number)
    bytes += bytes_in_range(log.segments()[number], from, limit);
  return bytes;
}

void apply_local_retention(Log& log, Offset uploaded_end, TimestampMs now) {
  if (log.corruption() || log.truncating()) return;
  const TierConfig& config = log.config().tier;
  const LogSegment& active = log.segments().active();
  const TimestampMs begun = active.first_append != kNoTimestamp
                                ? std::min(active.first_append, last_append_time(active))
                                : last_append_time(active);
  if (!log.refusal() && uploaded_end > active.files->base_offset &&
      exceeds_local_limits(config, now - begun, active.bytes))
    log.roll();
  std::uint64_t newer_bytes = log.segments().bytes();
  Offset start = log.log_start();
  for (const LogSegment& segment : log.segments()) {
    newer_bytes -= segment.bytes;
    if (&segment == &log.segments().active() || segment.end_offset > uploaded_end ||
        !exceeds_local_limits(config, now - last_append_time(segment), newer_bytes))
      break;
    start = segment.end_offset;
  }
  log.delete_records(start);
}

}  // namespace millrace::storage
