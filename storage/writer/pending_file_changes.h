#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "storage/writer/deleted_files.h"
#include "storage/writer/file_change_batch.h"
#include "storage/writer/offset_checkpoints.h"
#include "storage/writer/writer_log.h"

namespace millrace::storage {

/// Segments and stale files that retention may remove between two rounds. The rest waits for the
/// next round, so that no producer waits for a large deletion.
inline constexpr std::size_t kDeletionsPerRoundMax = 32;
/// Logs that one FileChangeBatch truncates or restarts; the others wait for a later round. No
/// checkpoint frees the journal while it has such a change that is not applied, and a new disk
/// restarts every tiered replica.
inline constexpr std::size_t kShrinkingLogsMax = 32;

/// The deletions, replacements, truncations and restarts that the journal has recorded, until the
/// files have changed accordingly. Without that record, a crash in the middle would look like
/// corruption. Owner: the DirectoryWriter.
///
/// Invariants:
///  1. Every queued change belongs to an open log, and can be repeated after an interruption.
///  2. Nothing here syncs: that is the work of a FileChangeBatch.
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
  void add(ReplaceSegmentsOp op) { of(op.log.id).replacements.push_back(std::move(op)); }
  void add(TruncateOp op) { of(op.log.id).truncations.push_back(std::move(op)); }
  void add(PendingRestart restart) { of(restart.record.id).restarts.push_back(std::move(restart)); }
  void on_log_removed(const TopicPartitionId& id);

  /// Renames the files of deleted segments. After an error, the directory has to be fenced.
  /// Requires: no round, checkpoint or batch is running, which might still use these files.
  Status apply_deletions();
  /// The deletions that apply_deletions() has left because of kDeletionsPerRoundMax.
  [[nodiscard]] const std::vector<DeleteSegmentsOp>& deletions() const { return deletions_; }

  /// Changes that lacked space are due again only after allow_retry().
  [[nodiscard]] bool is_batch_due() const {
    return !changes_.empty() && (!lacks_space_ || may_retry_);
  }
  void allow_retry() { may_retry_ = true; }
  /// Moves all other changes into a batch, with their logs. Requires: apply_deletions() was called
  /// after the last add(), and nothing has run since.
  std::unique_ptr<FileChangeBatch> start_batch();
  /// Puts the logs back, and adds the completed changes to `events`. Those that lacked space stay
  /// queued; after an error, the directory has to be fenced.
  Status finish_batch(FileChangeBatch& batch, std::vector<WriterEvent>& events);

  /// The logs that wait for a batch.
  [[nodiscard]] std::size_t log_count() const { return changes_.size(); }
  [[nodiscard]] bool lacks_space() const { return lacks_space_ && !changes_.empty(); }
  /// Whether only the journal knows of some change, so that it has to keep its records. Requires:
  /// no batch is running.
  [[nodiscard]] bool needs_journal() const { return !changes_.empty(); }

 private:
  LogFileChanges& of(const TopicPartitionId& id) { return changes_[id]; }
  Status remove_segments(WriterLog& log, DeleteSegmentsOp& op, std::size_t& budget);
  Status discard(const std::string& path);
  void lower_offsets(WriterLog& log, const LogFileChanges& changes);

  FileSystem& files_;
  WriterLogs& logs_;
  DeferredFiles& deferred_;
  OffsetCheckpoints& checkpoints_;
  const DeletedFiles deleted_files_;
  std::vector<DeleteSegmentsOp> deletions_;
  std::map<TopicPartitionId, LogFileChanges> changes_;
  bool lacks_space_ = false;  // of the last batch
  bool may_retry_ = false;
};

}  // namespace millrace::storage
