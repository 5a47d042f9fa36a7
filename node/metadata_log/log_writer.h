#pragma once

#include <memory>
#include <string>
#include <vector>

#include "storage/log/log.h"

namespace millrace::node {

/// Does to the files of the metadata log what storage's Log asks for, at once and in its caller's
/// thread, and remembers what of it is not durable yet.
///
/// Owned by QuorumStore. After an error other than kNoSpace nothing is known of the files.
class LogWriter {
 public:
  LogWriter(storage::FileSystem& files, std::string directory)
      : files_(files), directory_(std::move(directory)) {}

  /// A log was opened whose last segment is this one, of so many bytes.
  void go_on(std::shared_ptr<storage::File> segment, std::uint64_t bytes);

  /// Entries count as written; a cut, a seal and a deletion are durable. Errors: kNoSpace (of the
  /// entry that met it nothing is left), kIo.
  Status carry_out(storage::Log& log);

  /// Makes durable what carry_out() wrote. Errors: kNoSpace, kIo.
  Status sync();

  /// Makes sure of space for the next entries; cheap when there is enough. Requires: go_on().
  /// Errors: kNoSpace, kIo.
  Status reserve();

 private:
  Status execute(storage::Log& log, storage::CreateSegmentOp& op);
  Status execute(storage::Log& log, storage::AppendOp& op);
  Status execute(storage::Log& log, storage::SealSegmentOp& op);
  Status execute(storage::Log& log, storage::ReplaceFileOp& op);
  Status execute(storage::Log& log, storage::TruncateOp& op);
  Status execute(storage::Log& log, storage::DeleteSegmentsOp& op);
  Status execute(storage::Log& log, storage::FlushOp& op);
  Status execute(storage::Log& log, storage::RestartOp& op);
  Status execute(storage::Log& log, storage::NoteHighWatermarkOp& op);
  Status execute(storage::Log& log, storage::ReplaceSegmentsOp& op);

  Result<std::shared_ptr<storage::File>> sums_of(const storage::SegmentFiles& segment);

  storage::FileSystem& files_;
  const std::string directory_;
  std::shared_ptr<storage::File> sums_;  // of the segment with this base offset
  Offset sums_base_{0};
  std::shared_ptr<storage::File> active_;  // segment that entries go to ...
  std::uint64_t active_bytes_ = 0;         // ... its size, and how much of it is sure of space
  std::uint64_t reserved_bytes_ = 0;
  std::vector<std::shared_ptr<storage::File>> unsynced_;
  bool names_unsynced_ = false;
};

}  // namespace millrace::node
