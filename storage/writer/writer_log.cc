#include "storage/writer/writer_log.h"

#include <algorithm>

namespace millrace::storage {

Result<WriterSegment*> WriterLog::open_segment(FileSystem& file_system,
                                               const std::shared_ptr<SegmentFiles>& files) {
  WriterSegment& segment = segments[files->base_offset];
  segment.files = files;
  if (!files->log) {
    ASSIGN_OR_RETURN(files->log, file_system.open(files->path(".log"), OpenMode::kReadWrite));
  }
  return &segment;
}

void WriterLog::queue_truncation(TruncateOp op) {
  const auto above = [&](Offset base, std::uint64_t position) {
    return base > op.segment->base_offset ||
           (base == op.segment->base_offset && position >= op.size);
  };
  std::erase_if(pending.extents, [&](const JournalExtent& extent) {
    return above(extent.segment_base, extent.position);
  });
  for (JournalExtent& extent : pending.extents) {
    if (extent.segment_base == op.segment->base_offset) extent.cut(op.size, op.end_offset);
  }
  for (auto& sums : pending.sums) {
    const auto truncated = std::ranges::remove_if(sums.entries, [&](const SumEntry& entry) {
      return above(sums.segment_base, entry.position);
    });
    sums.entries.erase(truncated.begin(), truncated.end());
  }
  written_end = op.end_offset;
  durable_end = std::min(durable_end, op.end_offset);
  high_watermark = std::min(high_watermark, op.end_offset);
  pending.cuts.push_back({op.log.id, op.segment->base_offset, op.size, op.end_offset});
  truncation = std::move(op);
}

/// What a checkpoint has to save stays until the files change: a power cut before the round leaves
/// the old log.
void WriterLog::queue_restart(RestartOp op, std::uint64_t restarts_on_disk) {
  if (restart && !op.damaged_from) op.damaged_from = restart->op.damaged_from;
  pending = {};
  pending_bytes = 0;
  dirty.clear();
  deletions.clear();
  urgent_snapshot.clear();
  replacements.clear();
  truncation.reset();
  flushing = has_memory_writes = false;
  restarts = std::max(restarts, restarts_on_disk) + 1;
  const Offset offset = op.segment->base_offset;
  high_watermark = std::min(high_watermark, offset);
  const JournalRestart record{op.log.id, offset, restarts, op.damaged_from.value_or(kNoOffset)};
  pending.restarts.push_back(record);
  restarting = true;
  restart = PendingRestart{std::move(op), record};
}

void WriterLogs::add(const TopicPartitionId& id, WriterLog log) {
  by_id_[id] = &logs_.insert_or_assign(id, std::move(log)).first->second;
}

WriterLog WriterLogs::take(const TopicPartitionId& id) {
  CHECK(by_id_.erase(id) == 1);
  return std::move(logs_.extract(id).mapped());
}

WriterLog* WriterLogs::find(const TopicPartitionId& id) {
  const auto found = by_id_.find(id);
  return found == by_id_.end() ? nullptr : found->second;
}

DeferredFiles extract_directory(DeferredFiles& files, const std::string& directory) {
  const std::string prefix = directory + "/";
  DeferredFiles extracted;
  for (auto at = files.lower_bound(prefix); at != files.end() && at->first.starts_with(prefix);)
    extracted.insert(files.extract(at++));
  return extracted;
}

}  // namespace millrace::storage
