#include "storage/writer/pending_file_changes.h"

#include <algorithm>

#include "storage/compaction/segment_rewrite.h"

namespace millrace::storage {

void PendingFileChanges::on_log_removed(const TopicPartitionId& id) {
  std::erase_if(deletions_, [&](const DeleteSegmentsOp& op) { return op.log.id == id; });
  changes_.erase(id);
}

Status PendingFileChanges::apply_deletions() {
  std::size_t budget = kDeletionsPerRoundMax;
  for (DeleteSegmentsOp& op : std::exchange(deletions_, {})) {
    WriterLog& log = logs_.at(op.log.id);
    // A truncation, restart or compaction may use the same names again.
    std::size_t unlimited = SIZE_MAX;
    RETURN_IF_ERROR(remove_segments(log, op, changes_.contains(op.log.id) ? unlimited : budget));
    if (op.segments.empty() && op.stale_files.empty()) continue;
    deletions_.push_back(std::move(op));
  }
  return {};
}

/// Removes files, the oldest segment first, erases them from `op` and subtracts them from `budget`.
Status PendingFileChanges::remove_segments(WriterLog& log, DeleteSegmentsOp& op,
                                           std::size_t& budget) {
  const std::size_t count = std::min(budget, op.segments.size());
  budget -= count;
  for (const auto& files : std::span(op.segments).first(count)) {
    log.segments.erase(files->base_offset);
    log.directory_unsynced = true;
    for (const char* suffix : kRemovalOrder) RETURN_IF_ERROR(discard(files->path(suffix)));
  }
  op.segments.erase(op.segments.begin(), op.segments.begin() + static_cast<std::ptrdiff_t>(count));
  for (; budget > 0 && !op.stale_files.empty(); --budget, op.stale_files.pop_back())
    RETURN_IF_ERROR(discard(op.stale_files.back()));
  return {};
}

/// Removes a file that may exist, or may wait to be written.
Status PendingFileChanges::discard(const std::string& path) {
  deferred_.erase(path);
  return deleted_files_.remove(path);
}

std::unique_ptr<FileChangeBatch> PendingFileChanges::start_batch() {
  for (const auto& [id, changes] : changes_) lower_offsets(logs_.at(id), changes);
  OffsetFiles offsets = checkpoints_.lowered();
  std::vector<FileChangeBatch::Part> parts;
  for (auto& [id, changes] : std::exchange(changes_, {})) {
    WriterLog log = logs_.take(id);
    DeferredFiles deferred = extract_directory(deferred_, log.directory);
    parts.push_back({id, std::move(log), std::move(deferred), std::move(changes)});
  }
  return std::make_unique<FileChangeBatch>(files_, deleted_files_, std::move(offsets),
                                           std::move(parts));
}

/// The offset files must never hold an offset beyond the end of a log. For a log that restarts,
/// the journal records how far it is checkpointed.
void PendingFileChanges::lower_offsets(WriterLog& log, const LogFileChanges& changes) {
  for (const TruncateOp& op : changes.truncations) {
    checkpoints_.lower_recovery_point(log, op.end_offset);
    checkpoints_.lower_high_watermark(log, op.end_offset);
  }
  for (const PendingRestart& restart : changes.restarts)
    checkpoints_.lower_high_watermark(log, restart.record.offset);
}

Status PendingFileChanges::finish_batch(FileChangeBatch& batch, std::vector<WriterEvent>& events) {
  for (FileChangeBatch::Part& part : batch.parts()) {
    logs_.add(part.id, std::move(part.log));
    deferred_.merge(part.deferred);
    if (!part.changes.empty()) changes_.emplace(part.id, std::move(part.changes));
    std::ranges::move(part.events, std::back_inserter(events));
  }
  if (batch.has_written_offsets()) checkpoints_.on_written(batch.offsets());
  lacks_space_ = !batch.status() && batch.status().error().code == ErrorCode::kNoSpace;
  may_retry_ = false;
  return lacks_space_ ? Status() : batch.status();
}

}  // namespace millrace::storage
