#pragma once

#include <string>
#include <vector>

#include "storage/steps.h"
#include "storage/writer/deleted_files.h"
#include "storage/writer/offset_checkpoints.h"
#include "storage/writer/writer_log.h"

namespace millrace::storage {

/// The changes of one log that the journal has recorded and that need syncs. They are applied in
/// the order of the members, and each can be repeated after an interruption.
struct LogFileChanges {
  std::vector<ReplaceSegmentsOp> replacements;
  std::vector<TruncateOp> truncations;
  std::vector<PendingRestart> restarts;

  [[nodiscard]] bool empty() const {
    return replacements.empty() && truncations.empty() && restarts.empty();
  }
};

/// Changes the files of some logs. The DirectoryWriter makes it, any thread runs it beside the
/// commit rounds of the other logs, and the writer completes it. The batch owns the state of its
/// logs meanwhile.
///
/// Invariant: the offset files are written before a log becomes shorter.
class FileChangeBatch {
 public:
  struct Part {
    TopicPartitionId id;
    WriterLog log;
    DeferredFiles deferred;  // those in the log's directory
    LogFileChanges changes;  // after run(): those that are not applied
    std::vector<WriterEvent> events = {};
  };

  FileChangeBatch(FileSystem& files, const DeletedFiles& deleted_files, OffsetFiles offsets,
                  std::vector<Part> parts)
      : files_(files),
        deleted_files_(deleted_files),
        offsets_(std::move(offsets)),
        parts_(std::move(parts)) {}

  /// Blocks.
  void run(const RunAll& run_all);
  /// The first failure. It is kNoSpace only if there was no other one.
  [[nodiscard]] const Status& status() const { return status_; }
  [[nodiscard]] const OffsetFiles& offsets() const { return offsets_; }
  [[nodiscard]] bool has_written_offsets() const { return has_written_offsets_; }
  [[nodiscard]] std::vector<Part>& parts() { return parts_; }

 private:
  Status apply(Part& part) const;
  Status replace(Part& part, const ReplaceSegmentsOp& op) const;
  Status truncate(Part& part, const TruncateOp& op) const;
  Status truncate_checksums(Part& part, WriterSegment& segment, std::uint64_t size) const;
  Status restart(Part& part, const PendingRestart& restart) const;
  Status discard(Part& part, const std::string& path) const;

  FileSystem& files_;
  const DeletedFiles& deleted_files_;
  const OffsetFiles offsets_;
  std::vector<Part> parts_;
  bool has_written_offsets_ = false;
  Status status_;
};

}  // namespace millrace::storage
