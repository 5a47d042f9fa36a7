#include "storage/writer/file_change_batch.h"

#include <algorithm>

#include "storage/compaction/compaction_state.h"
#include "storage/compaction/segment_rewrite.h"
#include "storage/compaction/segment_swap.h"
#include "storage/producer_state.h"
#include "storage/segment/sum.h"
#include "storage/whole_file.h"
#include "storage/writer/log_restart.h"

namespace millrace::storage {

void FileChangeBatch::run(const RunAll& run_all) {
  const Status written = offsets_.write(files_);
  has_written_offsets_ = written.has_value();
  status_ = written;
  // Replacements free space, so they are applied even if the offset files lack it.
  if (!written && written.error().code != ErrorCode::kNoSpace) return;
  Steps steps;
  for (Part& part : parts_) steps.add([this, &part] { return apply(part); });
  if (Status applied = steps.run(run_all); !applied) status_ = std::move(applied);
}

Status FileChangeBatch::apply(Part& part) const {
  auto& [replacements, truncations, restarts] = part.changes;
  for (; !replacements.empty(); replacements.erase(replacements.begin())) {
    const ReplaceSegmentsOp& op = replacements.front();
    RETURN_IF_ERROR(replace(part, op));
    part.events.emplace_back(SegmentsReplaced{op.log, op.segment});
  }
  if (!has_written_offsets_) return {};
  for (; !truncations.empty(); truncations.erase(truncations.begin())) {
    const TruncateOp& op = truncations.front();
    RETURN_IF_ERROR(truncate(part, op));
    part.events.emplace_back(LogTruncated{op.log, op.end_offset});
  }
  for (; !restarts.empty(); restarts.erase(restarts.begin())) {
    const PendingRestart& first = restarts.front();
    RETURN_IF_ERROR(restart(part, first));
    part.events.emplace_back(LogTruncated{first.op.log, first.record.offset});
  }
  return {};
}

Status FileChangeBatch::truncate(Part& part, const TruncateOp& op) const {
  WriterLog& log = part.log;
  ASSIGN_OR_RETURN(WriterSegment* const state, log.open_segment(files_, op.segment));
  // The last segment first: whatever a crash leaves has no hole.
  for (auto files = op.removed.rbegin(); files != op.removed.rend(); ++files) {
    for (const char* suffix : kRemovalOrder) RETURN_IF_ERROR(discard(part, (*files)->path(suffix)));
    log.segments.erase((*files)->base_offset);
  }
  for (const char* suffix : {".index", ".timeindex"})
    RETURN_IF_ERROR(discard(part, op.segment->path(suffix)));
  for (const std::string& path : op.stale_files) RETURN_IF_ERROR(discard(part, path));
  state->sealed_at.reset();
  state->written_to = op.size;
  state->write_back_to = std::min(state->write_back_to, op.size);
  state->unsynced = true;
  RETURN_IF_ERROR(op.segment->log->truncate(op.size));
  RETURN_IF_ERROR(op.segment->log->sync());
  RETURN_IF_ERROR(truncate_checksums(part, *state, op.size));
  const std::string epochs = log.directory + "/leader-epoch-checkpoint";
  part.deferred.erase(epochs);
  RETURN_IF_ERROR(replace_whole_file(files_, epochs, op.epoch_cache));
  if (!op.compaction_state.empty()) {
    const std::string path = log.directory + "/" + kCompactionFile;
    part.deferred.erase(path);
    RETURN_IF_ERROR(replace_whole_file(files_, path, op.compaction_state));
  }
  return files_.sync_directory(log.directory);
}

Status FileChangeBatch::replace(Part& part, const ReplaceSegmentsOp& op) const {
  WriterLog& log = part.log;
  for (const auto& files : op.replaced) {
    log.segments.erase(files->base_offset);
    for (const char* suffix : kSegmentSuffixes) part.deferred.erase(files->path(suffix));
  }
  const Offset base = op.segment->base_offset;
  RETURN_IF_ERROR(
      swap_segments(files_, log.directory, {op.log.id, base, op.end, op.number, op.marks}));
  ASSIGN_OR_RETURN(op.segment->log, files_.open(op.segment->path(".log"), OpenMode::kReadWrite));
  log.segments[base].files = op.segment;
  return {};
}

Status FileChangeBatch::truncate_checksums(Part& part, WriterSegment& segment,
                                           std::uint64_t size) const {
  std::erase_if(segment.unsaved_sums,
                [&](const SumEntry& entry) { return entry.position >= size; });
  const std::string path = segment.files->path(".sum");
  if (size == 0) return discard(part, path);  // not read: it may be the corrupt file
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

Status FileChangeBatch::restart(Part& part, const PendingRestart& restart) const {
  WriterLog& log = part.log;
  // First, so that no checkpoint looks for files that are gone when this has to be done again.
  part.deferred.clear();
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
Status FileChangeBatch::discard(Part& part, const std::string& path) const {
  part.deferred.erase(path);
  return deleted_files_.remove(path);
}

}  // namespace millrace::storage
