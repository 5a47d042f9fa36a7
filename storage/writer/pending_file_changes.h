#pragma once

#include <string>
#include <vector>

#include "storage/writer/deleted_files.h"
#include "storage/writer/offset_checkpoints.h"
#include "storage/writer/writer_log.h"

namespace millrace::storage {

/// Segments and stale files that retention may remove between two rounds. The rest waits for the
/// next round, so that no producer waits for a large deletion.
inline constexpr std::size_t kDeletionsPerRoundMax = 32;
/// Logs that may restart between two rounds; the others wait for a later round. A restart takes up
/// to five syncs, during which no log is written, and a new disk restarts every tiered replica.
inline constexpr std::size_t kRestartsPerRoundMax = 4;

/// The deletions, replacements, truncations and restarts that the journal has recorded, until the
/// files have changed accordingly. Without that record, a crash in the middle would look like
/// corruption. Owner: the DirectoryWriter.
///
/// Invariants:
///  1. Every queued change belongs to an open log, and can be repeated after an interruption.
///  2. The offset checkpoints are lowered before a log becomes shorter.
class PendingFileChanges {
 public:
  PendingFileChanges(FileSystem& files, WriterLogs& logs, DeferredFiles& deferred,
                     OffsetCheckpoints& checkpoints, DeletedFiles::UnlinkLater unlink_later)
      : files_(files),
        logs_(logs),
        deferred_(deferred),
        checkpoints_(checkpoints),
        deleted_files_(files, std::move(unlink_later)) {}

  void add(DeleteSegmentsOp op) { deletions_.push_back(std::move(op)); }
  void add(ReplaceSegmentsOp op) { replacements_.push_back(std::move(op)); }
  void add(TruncateOp op) { truncations_.push_back(std::move(op)); }
  void add(PendingRestart restart) { restarts_.push_back(std::move(restart)); }
  void on_log_removed(const TopicPartitionId& id);

  /// Changes the files, and adds the completed changes to `events`. Those that lack space stay
  /// queued; after an error, the directory has to be fenced. Requires: no round or checkpoint is
  /// running, which might still write or sync these files.
  Status apply(std::vector<WriterEvent>& events);

  /// The deletions that apply() has left because of kDeletionsPerRoundMax.
  [[nodiscard]] const std::vector<DeleteSegmentsOp>& deletions() const { return deletions_; }
  [[nodiscard]] std::size_t restart_count() const { return restarts_.size(); }
  [[nodiscard]] bool lacks_space() const { return lacks_space_; }
  /// Whether only the journal knows of some change, so that it has to keep its records.
  [[nodiscard]] bool needs_journal() const {
    return !replacements_.empty() || !truncations_.empty() || !restarts_.empty();
  }

 private:
  Status apply_deletions();
  [[nodiscard]] bool has_other_changes(const TopicPartitionId& id) const;
  Status remove_segments(WriterLog& log, DeleteSegmentsOp& op, std::size_t& budget);
  Status apply_other_changes(std::vector<WriterEvent>& events);
  Status lower_checkpoints();
  Status apply_truncation(WriterLog& log, const TruncateOp& op);
  Status apply_replacement(WriterLog& log, const ReplaceSegmentsOp& op);
  Status truncate_checksums(WriterSegment& segment, std::uint64_t size);
  Status apply_restart(WriterLog& log, const PendingRestart& restart);
  Status discard(const std::string& path);

  FileSystem& files_;
  WriterLogs& logs_;
  DeferredFiles& deferred_;
  OffsetCheckpoints& checkpoints_;
  DeletedFiles deleted_files_;
  std::vector<DeleteSegmentsOp> deletions_;
  std::vector<ReplaceSegmentsOp> replacements_;
  std::vector<TruncateOp> truncations_;
  std::vector<PendingRestart> restarts_;
  bool lacks_space_ = false;
};

}  // namespace millrace::storage
