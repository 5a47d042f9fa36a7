#pragma once

#include <cstdint>
#include <memory>

#include "base/ids.h"
#include "proto/kafka/records/batch_header.h"
#include "storage/segment/segment_index.h"
#include "storage/write_op.h"

namespace millrace::storage {

/// One segment as its log knows it.
struct LogSegment {
  std::shared_ptr<SegmentFiles> files;
  std::uint64_t bytes = 0;
  Offset end_offset;                           // offset after its last record
  TimestampMs first_append = kNoTimestamp;     // wall time of the first append
  TimestampMs first_timestamp = kNoTimestamp;  // of the first batch that has one
  /// Wall time of the last append, or of the last change of its file before the log was opened.
  /// Stands for the timestamps of records that have none.
  TimestampMs last_append = kNoTimestamp;
  TimestampMs max_timestamp = kNoTimestamp;
  Offset max_timestamp_offset = kNoOffset;  // last offset of the batch with that timestamp
  std::uint32_t bytes_since_entry = 0;      // since the last index entry
  bool saved = false;                       // sealed, and its index files are complete and synced
  /// Always there for the active segment and for one that is not saved; for a saved one only while
  /// it is in use (kLoadedIndexesMax). Never changed in place once the segment is sealed: plans
  /// share it. It may be a tail until the segment is saved.
  std::shared_ptr<SegmentIndex> index;
  /// While the segment is not saved, its index files cover the batches below this position.
  std::uint64_t saved_bytes = 0;
};

/// How old its youngest record is counted to be; kNoTimestamp where nobody knows.
inline TimestampMs youngest_time(const LogSegment& segment) {
  return segment.max_timestamp != kNoTimestamp ? segment.max_timestamp : segment.last_append;
}

/// Enters one more batch, at `segment.bytes`, into index and timestamps. An index entry is given to
/// the first after more than `interval_bytes`, and to each that is larger than that. Changes
/// neither bytes nor end_offset.
void index_batch(LogSegment& segment, const kafka::BatchHeader& header, std::uint32_t sum,
                 std::uint32_t interval_bytes);

/// Adds the entry that a saved time index ends with: the largest timestamp of the segment.
void finish_time_index(LogSegment& segment);

/// After batches were taken off its end: where the segment begins in time. `bytes`, `max_timestamp`
/// and index are those of what is left.
void restore_first_times(LogSegment& segment);

/// Whether `segment_ms` passed between the beginning of the segment and `next`: by the timestamps
/// of the records, so that old records which are written now get segments of their own, and
/// retention finds them; and by the clock, for records without timestamps.
[[nodiscard]] bool is_too_old_for(const LogSegment& segment, const kafka::BatchHeader& next,
                                  std::int64_t segment_ms, TimestampMs now);

}  // namespace millrace::storage
