#include "storage/writer/pending_file_changes.h"

#include <algorithm>

#include "storage/compaction/compaction_state.h"
#include "storage/compaction/segment_rewrite.h"
#include "storage/compaction/segment_swap.h"
#include "storage/producer_state.h"
#include "storage/segment/sum.h"
#include "storage/whole_file.h"
#include "storage/writer/log_restart.h"

namespace millrace::storage {

void PendingFileChanges::on_log_removed(const TopicPartitionId& id) {
  std::erase_if(deletions_, [&](const DeleteSegmentsOp& op) { return op.log.id == id; });
  std::erase_if(replacements_, [&](const ReplaceSegmentsOp& op) { return op.log.id == id; });
  std::erase_if(truncations_, [&](const TruncateOp& op) { return op.log.id == id; });
  std::erase_if(restarts_, [&](const PendingRestart& restart) { return restart.record.id == id; });
}

Status PendingFileChanges::apply(std::vector<WriterEvent>& events) {
  RETURN_IF_ERROR(apply_deletions());
  const Status applied = apply_other_changes(events);
  lacks_space_ = !applied && applied.error().code == ErrorCode::kNoSpace;
  return lacks_space_ ? Status() : applied;
}

Status PendingFileChanges::apply_deletions() {
  std::size_t budget = kDeletionsPerRoundMax;
  for (DeleteSegmentsOp& op : std::exchange(deletions_, {})) {
    WriterLog& log = logs_.at(op.log.id);
    // A truncation, restart or compaction may use the same names again.
    std::size_t unlimited = SIZE_MAX;
    RETURN_IF_ERROR(remove_segments(log, op, has_other_changes(op.log.id) ? unlimited : budget));
    if (op.segments.empty() && op.stale_files.empty()) continue;
    deletions_.push_back(std::move(op));
  }
  return {};
}

bool PendingFileChanges::has_other_changes(const TopicPartitionId& id) const {
  const auto is_of_log = [&](const auto& op) { return op.log.id == id; };
  return std::ranges::any_of(replacements_, is_of_log) ||
         std::ranges::any_of(truncations_, is_of_log) ||
         std::ranges::any_of(restarts_, is_of_log, &PendingRestart::op);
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

Status PendingFileChanges::apply_other_changes(std::vector<WriterEvent>& events) {
  for (; !replacements_.empty(); replacements_.erase(replacements_.begin())) {
    const ReplaceSegmentsOp& op = replacements_.front();
    RETURN_IF_ERROR(apply_replacement(logs_.at(op.log.id), op));
    events.push_back(SegmentsReplaced{op.log, op.segment});
  }
  RETURN_IF_ERROR(lower_checkpoints());
  for (; !truncations_.empty(); truncations_.erase(truncations_.begin())) {
    const TruncateOp& op = truncations_.front();
    RETURN_IF_ERROR(apply_truncation(logs_.at(op.log.id), op));
    events.push_back(LogTruncated{op.log, op.end_offset});
  }
  for (; !restarts_.empty(); restarts_.erase(restarts_.begin())) {
    const PendingRestart& restart = restarts_.front();
    RETURN_IF_ERROR(apply_restart(logs_.at(restart.op.log.id), restart));
    events.push_back(LogTruncated{restart.op.log, restart.record.offset});
  }
  return {};
}

/// The checkpoint files must never hold an offset beyond the end of a log. For a log that restarts,
/// the journal records how far it is checkpointed.
Status PendingFileChanges::lower_checkpoints() {
  bool ends_too_high = lacks_space_;  // lowered in memory, perhaps not in the file
  bool high_watermarks_too_high = false;
  const auto lower = [&](const TopicPartitionId& id, Offset end, bool is_restart) {
    WriterLog& log = logs_.at(id);
    high_watermarks_too_high = high_watermarks_too_high || log.stored_high_watermark > end;
    if (is_restart || log.checkpointed_end <= end) return;
    log.checkpointed_end = end;
    ends_too_high = true;
  };
  for (const TruncateOp& op : truncations_) lower(op.log.id, op.end_offset, false);
  for (const PendingRestart& restart : restarts_)
    lower(restart.record.id, restart.record.offset, true);
  if (ends_too_high) return checkpoints_.write_all();
  return high_watermarks_too_high ? checkpoints_.write_high_watermarks() : Status();
}

Status PendingFileChanges::apply_truncation(WriterLog& log, const TruncateOp& op) {
  ASSIGN_OR_RETURN(WriterSegment* const state, log.open_segment(files_, op.segment));
  // The last segment first: whatever a crash leaves has no hole.
  for (auto files = op.removed.rbegin(); files != op.removed.rend(); ++files) {
    for (const char* suffix : kRemovalOrder) RETURN_IF_ERROR(discard((*files)->path(suffix)));
    log.segments.erase((*files)->base_offset);
  }
  for (const char* suffix : {".index", ".timeindex"})
    RETURN_IF_ERROR(discard(op.segment->path(suffix)));
  for (const std::string& path : op.stale_files) RETURN_IF_ERROR(discard(path));
  state->sealed_at.reset();
  state->written_to = op.size;
  state->write_back_to = std::min(state->write_back_to, op.size);
  state->unsynced = true;
  RETURN_IF_ERROR(op.segment->log->truncate(op.size));
  RETURN_IF_ERROR(op.segment->log->sync());
  RETURN_IF_ERROR(truncate_checksums(*state, op.size));
  const std::string epochs = log.directory + "/leader-epoch-checkpoint";
  deferred_.erase(epochs);
  RETURN_IF_ERROR(replace_whole_file(files_, epochs, op.epoch_cache));
  if (!op.compaction_state.empty()) {
    const std::string state = log.directory + "/" + kCompactionFile;
    deferred_.erase(state);
    RETURN_IF_ERROR(replace_whole_file(files_, state, op.compaction_state));
  }
  return files_.sync_directory(log.directory);
}

Status PendingFileChanges::apply_replacement(WriterLog& log, const ReplaceSegmentsOp& op) {
  for (const auto& files : op.replaced) {
    log.segments.erase(files->base_offset);
    for (const char* suffix : kSegmentSuffixes) deferred_.erase(files->path(suffix));
  }
  const Offset base = op.segment->base_offset;
  RETURN_IF_ERROR(
      swap_segments(files_, log.directory, {op.log.id, base, op.end, op.number, op.marks}));
  ASSIGN_OR_RETURN(op.segment->log, files_.open(op.segment->path(".log"), OpenMode::kReadWrite));
  log.segments[base].files = op.segment;
  return {};
}

Status PendingFileChanges::truncate_checksums(WriterSegment& segment, std::uint64_t size) {
  std::erase_if(segment.unsaved_sums,
                [&](const SumEntry& entry) { return entry.position >= size; });
  const std::string path = segment.files->path(".sum");
  if (size == 0) return discard(path);  // not read: it may be the corrupt file
  ASSIGN_OR_RETURN(const auto bytes, read_whole_file(files_, path));
  if (!bytes) return {};
  auto entries = decode_sums(*bytes);
  const auto before = entries.size();
  std::erase_if(entries, [&](const SumEntry& entry) { return entry.position >= size; });
  if (entries.size() == before) return {};
  ASSIGN_OR_RETURN(const auto file, files_.open(path, OpenMode::kReadWrite));
  RETURN_IF_ERROR(file->truncate(entries.size() * kSumEntryBytes));
  return file->sync();
}

Status PendingFileChanges::apply_restart(WriterLog& log, const PendingRestart& restart) {
  // First, so that no checkpoint looks for files that are gone when this has to be done again.
  erase_directory(deferred_, log.directory);
  log.segments.clear();
  log.new_files = log.directory_unsynced = false;
  const Offset offset = restart.record.offset;
  log.written_end = log.durable_end = log.log_start = log.checkpointed_end = offset;
  RETURN_IF_ERROR(restart_files(files_, log.directory, restart.record, deleted_files_));
  if (const auto& snapshot = restart.op.producer_snapshot; !snapshot.empty())
    RETURN_IF_ERROR(replace_whole_file(files_, snapshot_path(log.directory, offset), snapshot));
  RETURN_IF_ERROR(log.open_segment(files_, restart.op.segment));
  log.restarting = log.restart.has_value();  // another one may wait for its round
  return {};
}

/// Removes a file that may exist, or may wait to be written.
Status PendingFileChanges::discard(const std::string& path) {
  deferred_.erase(path);
  return deleted_files_.remove(path);
}

}  // namespace millrace::storage
