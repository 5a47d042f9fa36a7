#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "storage/steps.h"
#include "storage/whole_file.h"
#include "storage/writer/offset_checkpoints.h"
#include "storage/writer/writer_log.h"

namespace millrace::storage {

/// Frees journal space: writes the checksums and the deferred files, syncs all that was written
/// before it began, and then writes the offset files. The DirectoryWriter makes it, any thread runs
/// it beside the commit rounds, and the writer completes it.
class Checkpoint {
 public:
  /// Takes the unsaved state out of `logs`. On a full disk it borrows from the space reserve of
  /// `reserve_directory`, unless that is empty.
  Checkpoint(FileSystem& files, WriterLogs& logs, DeferredFiles deferred, OffsetFiles offsets,
             std::string reserve_directory);

  /// About how many syncs run() makes. Requires: run() has not begun.
  [[nodiscard]] std::size_t estimated_syncs() const { return 3 * parts_.size() + deferred_.size(); }

  /// Blocks. Once `is_abandoned` returns true, it returns early and leaves the files as a crash
  /// would; the writer must not be used afterwards. The threads of `run_all` call that function.
  void run(const RunAll& run_all, std::function<bool()> is_abandoned = nullptr);
  [[nodiscard]] const Status& status() const { return status_; }
  /// The offset files, which are written only if status() is a success.
  [[nodiscard]] const OffsetFiles& offsets() const { return offsets_; }
  [[nodiscard]] const Status& offsets_status() const { return offsets_status_; }
  /// After success: raises the recovery points, and adds the saved segments to `events`.
  void complete(WriterLogs& logs, std::vector<WriterEvent>& events) const;
  /// After kNoSpace: returns the unsaved state for the next checkpoint.
  void restore(WriterLogs& logs, DeferredFiles& deferred);

 private:
  struct Part {
    TopicPartitionId id;
    std::shared_ptr<SegmentFiles> files;
    std::vector<SumEntry> checksums;
    std::optional<std::uint64_t> sealed_at;
    std::uint64_t written_to = 0;
    bool needs_sync = false;
    // Set by run():
    std::shared_ptr<File> checksum_file = nullptr;
    std::uint64_t checksums_at = 0;  // the size of that file before
  };

  void save_logs(const RunAll& run_all);
  bool attempt(const RunAll& run_all);
  void add_step(Steps& steps, std::function<Status()> step) const;
  Status write_and_sync(const RunAll& run_all);
  Status replace(DeferredFiles::const_iterator begin, DeferredFiles::const_iterator end);
  Result<StagedFile> stage(const std::string& path, const DeferredFile& file);
  Status write(Part& part);
  Status undo_checksums();
  static Status sync(const Part& part);

  FileSystem& files_;
  DeferredFiles deferred_;
  const OffsetFiles offsets_;
  const std::string reserve_directory_;
  std::vector<Part> parts_;
  std::set<std::string> directories_;
  Status status_;
  Status offsets_status_;
  std::function<bool()> is_abandoned_;
};

}  // namespace millrace::storage
