#include <algorithm>

#include "storage/compaction/compaction_state.h"
#include "storage/compaction/segment_rewrite.h"
#include "storage/compaction/segment_swap.h"
#include "storage/segment/sum.h"
#include "storage/whole_file.h"
#include "storage/writer/directory_writer.h"
#include "storage/writer/log_restart.h"

/// How a DirectoryWriter truncates, restarts, deletes and replaces segments. The journal records
/// each change first, or a crash in the middle would look like corruption. The files change when
/// that commit round is done.
namespace millrace::storage {

void DirectoryWriter::execute(LogState& log, TruncateOp& op) {
  const auto above = [&](Offset base, std::uint64_t position) {
    return base > op.segment->base_offset ||
           (base == op.segment->base_offset && position >= op.size);
  };
  std::erase_if(log.pending.extents, [&](const JournalExtent& extent) {
    return above(extent.segment_base, extent.position);
  });
  for (JournalExtent& extent : log.pending.extents) {
    if (extent.segment_base == op.segment->base_offset) extent.cut(op.size, op.end_offset);
  }
  for (auto& sums : log.pending.sums) {
    std::erase_if(sums.entries,
                  [&](const SumEntry& entry) { return above(sums.segment_base, entry.position); });
  }
  log.written_end = op.end_offset;
  log.durable_end = std::min(log.durable_end, op.end_offset);
  log.high_watermark = std::min(log.high_watermark, op.end_offset);
  log.pending.cuts.push_back({op.log.id, op.segment->base_offset, op.size, op.end_offset});
  want_round(op.log.id, log, op.log);
  log.truncation = std::move(op);
}

/// Drops the work that waits for a commit round, since its records are being removed. What a
/// checkpoint has to save stays until the files change: a power cut before the round leaves the old
/// log.
void DirectoryWriter::execute(LogState& log, RestartOp& op) {
  const auto done = restarts_done(files_, log.directory);
  if (!done) return fence(done.error());
  if (log.restart && !op.damaged_from) op.damaged_from = log.restart->op.damaged_from;
  log.pending = {};
  log.pending_bytes = 0;
  log.dirty.clear();
  log.deletions.clear();
  log.replacements.clear();
  log.truncation.reset();
  log.flushing = log.written_unasked = false;
  log.restarts = std::max(log.restarts, *done) + 1;
  const Offset offset = op.segment->base_offset;
  log.high_watermark = std::min(log.high_watermark, offset);
  const JournalRestart record{op.log.id, offset, log.restarts, op.damaged_from.value_or(kNoOffset)};
  log.pending.restarts.push_back(record);
  log.restarting = true;
  want_round(op.log.id, log, op.log);
  log.restart = Restart{std::move(op), record};
}

/// Applies the file changes that commit rounds have recorded. They wait for a checkpoint in
/// progress, which may still save checksums of the affected files or sync them.
void DirectoryWriter::change_files() {
  if (!quiet() || fenced_) return;
  if (!check(make_deletions())) return;
  const Status made = make_changes();
  changes_lack_space_ = !made && made.error().code == ErrorCode::kNoSpace;
  if (!changes_lack_space_) check(made);
}

/// A log that has more segments to delete requests another round, after which deletion continues.
Status DirectoryWriter::make_deletions() {
  std::size_t budget = kDeletionsPerRoundMax;
  for (DeleteSegmentsOp& op : std::exchange(deletions_, {})) {
    LogState& log = logs_.at(op.log.id);
    // A truncation, restart or compaction may use the same names again.
    std::size_t unlimited = SIZE_MAX;
    RETURN_IF_ERROR(
        remove_segments(log, op, has_other_file_changes(op.log.id) ? unlimited : budget));
    if (op.segments.empty() && op.stale_files.empty()) continue;
    want_round(op.log.id, log, log.ref);
    deletions_.push_back(std::move(op));
  }
  return {};
}

bool DirectoryWriter::has_other_file_changes(const TopicPartitionId& id) const {
  const auto is_of_log = [&](const auto& op) { return op.log.id == id; };
  return std::ranges::any_of(replacements_, is_of_log) ||
         std::ranges::any_of(truncations_, is_of_log) ||
         std::ranges::any_of(restarts_, is_of_log, &Restart::op);
}

/// Removes files, the oldest segment first, erases them from `op` and subtracts them from `budget`.
Status DirectoryWriter::remove_segments(LogState& log, DeleteSegmentsOp& op, std::size_t& budget) {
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

/// Each change can be repeated if it was interrupted.
Status DirectoryWriter::make_changes() {
  for (; !replacements_.empty(); replacements_.erase(replacements_.begin())) {
    const ReplaceSegmentsOp& op = replacements_.front();
    const auto found = logs_.find(op.log.id);
    if (found == logs_.end()) continue;
    RETURN_IF_ERROR(make_replacement(found->second, op));
    events_.push_back(SegmentsReplaced{op.log, op.segment});
  }
  RETURN_IF_ERROR(lower_checkpoints());
  for (; !truncations_.empty(); truncations_.erase(truncations_.begin())) {
    const TruncateOp& op = truncations_.front();
    const auto found = logs_.find(op.log.id);
    if (found == logs_.end()) continue;
    RETURN_IF_ERROR(apply_truncation(found->second, op));
    events_.push_back(LogTruncated{op.log, op.end_offset});
  }
  for (; !restarts_.empty(); restarts_.erase(restarts_.begin())) {
    const Restart& restart = restarts_.front();
    const auto found = logs_.find(restart.op.log.id);
    if (found == logs_.end()) continue;
    RETURN_IF_ERROR(make_restart(found->second, restart));
    events_.push_back(LogTruncated{restart.op.log, restart.record.offset});
  }
  return {};
}

/// The checkpoint files must never hold an offset beyond the end of a log. For a log that restarts,
/// the journal records how far it is checkpointed.
Status DirectoryWriter::lower_checkpoints() {
  bool ends_too_high = changes_lack_space_;  // lowered in memory, perhaps not in the file
  bool high_watermarks_too_high = false;
  const auto lower = [&](const TopicPartitionId& id, Offset end, bool is_restart) {
    const auto found = logs_.find(id);
    if (found == logs_.end()) return;
    LogState& log = found->second;
    high_watermarks_too_high = high_watermarks_too_high || log.stored_high_watermark > end;
    if (is_restart || log.checkpointed_end <= end) return;
    log.checkpointed_end = end;
    ends_too_high = true;
  };
  for (const TruncateOp& op : truncations_) lower(op.log.id, op.end_offset, false);
  for (const Restart& restart : restarts_) lower(restart.record.id, restart.record.offset, true);
  if (ends_too_high) return write_checkpoints();
  return high_watermarks_too_high ? write_high_watermarks() : Status();
}

Status DirectoryWriter::apply_truncation(LogState& log, const TruncateOp& op) {
  SegmentState* state = segment(log, op.segment);
  if (state == nullptr) return fail(*fenced_);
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

Status DirectoryWriter::make_replacement(LogState& log, const ReplaceSegmentsOp& op) {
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

Status DirectoryWriter::truncate_checksums(SegmentState& segment, std::uint64_t size) {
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

Status DirectoryWriter::make_restart(LogState& log, const Restart& restart) {
  // First, so that no checkpoint looks for files that are gone when this has to be done again.
  forget_deferred(log.directory);
  log.segments.clear();
  log.new_files = log.directory_unsynced = false;
  const Offset offset = restart.record.offset;
  log.written_end = log.durable_end = log.log_start = log.checkpointed_end = offset;
  RETURN_IF_ERROR(restart_files(files_, log.directory, restart.record, deleted_files_));
  if (segment(log, restart.op.segment) == nullptr) return fail(*fenced_);
  log.restarting = log.restart.has_value();  // another one may wait for its round
  return {};
}

}  // namespace millrace::storage
