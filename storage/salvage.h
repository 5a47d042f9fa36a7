#pragma once

#include <cstdint>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "storage/log/leader_epoch_cache.h"
#include "storage/log_directory.h"
#include "storage/write_op.h"

/// Salvages the intact records of a corrupt log that has no other replica. For a directory whose
/// node was shut down cleanly. All calls block, and hold one segment in memory.
namespace millrace::storage {

/// Bytes of a segment that are no longer a valid batch, and the offsets that they held.
struct LostRange {
  std::uint64_t position = 0;
  std::uint64_t bytes = 0;
  Offset first;
  Offset end;
  LeaderEpoch epoch;  // of `first`
  /// Transactions were open before the range, and it is not known to be a single data batch.
  bool may_hold_marker = false;
  std::vector<EpochEntry> later_epochs{};  // that begin inside the range
};

struct SegmentSurvey {
  SegmentFiles files;
  Offset end;
  /// The checksums of the intact batches: those with a valid CRC whose offsets and epochs fit their
  /// position.
  std::vector<SumEntry> sums;
  std::size_t unproven = 0;  // intact batches without a matching entry in the `.sum` file
  std::vector<LostRange> lost;
};

/// Reads the whole log, and changes nothing. Returns the segments that have unproven batches or
/// lost ranges. Bytes that the disk cannot read count as lost.
Result<std::vector<SegmentSurvey>> survey_log(FileSystem& files, const FoundPartition& partition);

/// Must be called before the two functions below: otherwise the next start would replay the journal
/// over their changes. Requires: directory.was_clean().
Status empty_journal(FileSystem& files, LogDirectory& directory);

/// Rewrites the `.sum` file with a checksum for every intact batch.
Status rebuild_checksums(FileSystem& files, const SegmentSurvey& survey);

/// Rewrites the segment with an empty batch in place of each lost range, so that all other records
/// keep their offsets. Requires: survey.unproven == 0. If interrupted, it may leave the new segment
/// with the old `.sum` file.
Status drop_lost_ranges(FileSystem& files, const TopicPartitionId& id, const SegmentSurvey& survey);

}  // namespace millrace::storage
