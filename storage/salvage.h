#pragma once

#include <cstdint>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "storage/log_directory.h"
#include "storage/write_op.h"

/// What can be saved of a damaged log that has no other replica. For a directory whose node was
/// stopped in order. All calls block, and hold one segment
/// in memory.
namespace millrace::storage {

/// Bytes of a segment that are no batch any more, and the offsets that they held.
struct LostRange {
  std::uint64_t position = 0;
  std::uint64_t bytes = 0;
  Offset first;
  Offset end;
  LeaderEpoch epoch;  // of `first`
  /// Transactions were open before it, and it is not known to be one batch of records.
  bool may_hold_marker = false;
};

struct SegmentSurvey {
  SegmentFiles files;
  Offset end;
  /// Of the intact batches: their CRC holds, and their offsets and epochs fit their place.
  std::vector<SumEntry> sums;
  std::size_t unproven = 0;  // of them, those for which the sum file does not vouch
  std::vector<LostRange> lost;
};

/// Reads the whole log, and changes nothing. Returns the segments that have unproven batches or
/// lost ranges. Bytes that the disk cannot read count as lost.
Result<std::vector<SegmentSurvey>> survey_log(FileSystem& files, const FoundPartition& partition);

/// Comes before the two below: the next start would redo the journal over their work. Requires:
/// directory.was_clean().
Status empty_journal(FileSystem& files, LogDirectory& directory);

/// Makes the sum file vouch for every intact batch.
Status rebuild_sums(FileSystem& files, const SegmentSurvey& survey);

/// Writes the segment anew with a batch without records in the place of each lost range, so that
/// all other records keep their offsets. Requires: survey.unproven == 0. Interrupted, it may leave
/// the new segment with the old sum file.
Status drop_lost_ranges(FileSystem& files, const TopicPartitionId& id, const SegmentSurvey& survey);

}  // namespace millrace::storage
