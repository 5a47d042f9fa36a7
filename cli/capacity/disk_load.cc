#include "cli/capacity/disk_load.h"

#include <algorithm>

namespace millrace::cli {
namespace {

/// storage::kJournalBytesPerFileMax. A larger append syncs its segment instead.
constexpr double kJournaledBatchBytesMax = 128 << 10;
/// The journal, the segment, and partial blocks of both.
constexpr double kJournaledWriteAmplification = 2.3;
/// What the file system adds to the sync of a growing file.
constexpr double kBytesPerSync = 24 << 10;
constexpr double kOperationsPerSync = 2;
constexpr double kSegmentOperationsPerByte = 6 / 1e6;
/// A commit round takes all appends that arrived during the previous one, so more load makes
/// rounds larger, not more frequent. This rate leaves each round 2 ms.
constexpr double kCommitRoundsPerSecond = 500;
constexpr double kCheckpointIntervalSeconds = 60;
/// The segment and its checksum file.
constexpr double kCheckpointOperationsPerReplica = 2 * kOperationsPerSync;

}  // namespace

double write_amplification(double batch_bytes) {
  if (batch_bytes <= kJournaledBatchBytesMax) return kJournaledWriteAmplification;
  return 1 + 2 * kBytesPerSync / batch_bytes;  // syncs of the segment and of the round's record
}

DiskOperations disk_operations(const NodeAppends& appends) {
  const double commits = appends.batch_bytes <= kJournaledBatchBytesMax
                             ? 1 / kEbsOperationBytesMax
                             : kOperationsPerSync / appends.batch_bytes;
  // A checkpoint syncs only the replicas that were written, so at most one for each batch.
  const double replicas_per_second = std::min(appends.replicas / kCheckpointIntervalSeconds,
                                              appends.bytes_per_second / appends.batch_bytes);
  const double replicas_per_byte =
      std::min(appends.replicas / appends.journal_file_bytes, 1 / appends.batch_bytes);
  return {
      .per_second = kCommitRoundsPerSecond + kCheckpointOperationsPerReplica * replicas_per_second,
      .per_byte = kSegmentOperationsPerByte + commits +
                  kCheckpointOperationsPerReplica * replicas_per_byte};
}

}  // namespace millrace::cli
