#include "storage/segment/log_segment.h"

#include <algorithm>

namespace millrace::storage {

namespace {

std::uint32_t relative(const LogSegment& segment, Offset offset) {
  return static_cast<std::uint32_t>(offset - segment.files->base_offset);
}

}  // namespace

void index_batch(LogSegment& segment, const kafka::BatchHeader& header, std::uint32_t sum,
                 std::uint32_t interval_bytes) {
  const auto position = static_cast<std::uint32_t>(segment.bytes);
  if (segment.first_timestamp == kNoTimestamp) segment.first_timestamp = header.max_timestamp;
  if (header.max_timestamp > segment.max_timestamp) {
    segment.max_timestamp = header.max_timestamp;
    segment.max_timestamp_offset = header.last_offset();
  }
  const auto size = static_cast<std::uint32_t>(header.total_bytes());
  // A large batch has one too, or who wants the next would read it to find where it ends.
  if (std::max(segment.bytes_since_entry, size) > interval_bytes) {
    segment.index->add_offset({relative(segment, header.last_offset()), position});
    finish_time_index(segment);
    segment.bytes_since_entry = 0;
  }
  segment.bytes_since_entry += size;
  segment.index->add_sum({position, sum});
}

void finish_time_index(LogSegment& segment) {
  // Records may have no timestamp at all.
  if (segment.max_timestamp == kNoTimestamp) return;
  segment.index->add_time({segment.max_timestamp, relative(segment, segment.max_timestamp_offset)});
}

void restore_first_times(LogSegment& segment) {
  if (segment.bytes == 0) segment.first_append = kNoTimestamp;
  if (segment.max_timestamp == kNoTimestamp) {
    segment.first_timestamp = kNoTimestamp;
  } else if (segment.first_timestamp == kNoTimestamp) {
    // Recovery has not read the segment. The first index entry is of its first few batches.
    const auto& times = segment.index->times();
    segment.first_timestamp = times.empty() ? segment.max_timestamp : times.front().timestamp;
  }
}

bool is_too_old_for(const LogSegment& segment, const kafka::BatchHeader& next,
                    std::int64_t segment_ms, TimestampMs now) {
  const auto passed = [&](TimestampMs first, TimestampMs last) {
    return first != kNoTimestamp && last != kNoTimestamp && last - first > segment_ms;
  };
  return passed(segment.first_timestamp, next.max_timestamp) || passed(segment.first_append, now);
}

}  // namespace millrace::storage
