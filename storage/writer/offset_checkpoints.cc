#include "storage/writer/offset_checkpoints.h"

#include <algorithm>

#include "storage/whole_file.h"

namespace millrace::storage {

Status OffsetFiles::write(FileSystem& files) const {
  const auto replace = [&](const char* name, const std::string& text) {
    return replace_whole_file(files, directory + name, as_bytes(text));
  };
  if (recovery_points)
    RETURN_IF_ERROR(replace(kRecoveryPointFile, format_partition_offsets(*recovery_points)));
  if (log_starts) RETURN_IF_ERROR(replace(kLogStartFile, format_partition_offsets(*log_starts)));
  if (!high_watermarks) return {};
  return replace(kHighWatermarkFile,
                 format_partition_offsets(*high_watermarks, kHighWatermarkVersion));
}

void OffsetCheckpoints::on_log_removed(const TopicPartitionId& id, const WriterLog& log) {
  if (log.log_start > Offset(0)) starts_of_removed_logs_[id] = log.log_start;
  names_removed_logs_ = true;
}

OffsetFiles OffsetCheckpoints::for_checkpoint() {
  PartitionOffsets ends;
  PartitionOffsets starts;
  bool has_moved = false;
  for (const auto& [id, log] : logs_) {
    // Only lower_recovery_point() lowers it, because a truncation waits until the file is written.
    ends.emplace_hint(ends.end(), id, std::max(log.checkpointed_end, log.written_end));
    if (log.log_start > Offset(0)) starts.emplace_hint(starts.end(), id, log.log_start);
    has_moved = has_moved || log.high_watermark != log.stored_high_watermark;
  }
  starts.insert(starts_of_removed_logs_.begin(), starts_of_removed_logs_.end());
  OffsetFiles offsets{directory_, std::move(ends), std::move(starts)};
  if (has_moved || names_removed_logs_ || must_write_high_watermarks_)
    offsets.high_watermarks = take_high_watermarks();
  return offsets;
}

void OffsetCheckpoints::lower_recovery_point(WriterLog& log, Offset end) {
  if (log.checkpointed_end <= end) return;
  log.checkpointed_end = end;
  must_write_recovery_points_ = true;
}

void OffsetCheckpoints::lower_high_watermark(const WriterLog& log, Offset end) {
  if (log.stored_high_watermark > end) must_write_high_watermarks_ = true;
}

OffsetFiles OffsetCheckpoints::lowered() {
  OffsetFiles offsets{directory_};
  if (must_write_recovery_points_) {
    PartitionOffsets& ends = offsets.recovery_points.emplace();
    for (const auto& [id, log] : logs_) ends.emplace_hint(ends.end(), id, log.checkpointed_end);
  }
  if (must_write_high_watermarks_) offsets.high_watermarks = take_high_watermarks();
  return offsets;
}

PartitionOffsets OffsetCheckpoints::take_high_watermarks() {
  PartitionOffsets noted;
  for (auto& [id, log] : logs_) {
    if (log.high_watermark > Offset(0)) noted.emplace_hint(noted.end(), id, log.high_watermark);
    // Whether the new file or the old one is there after a failure is not known.
    log.stored_high_watermark = std::max(log.stored_high_watermark, log.high_watermark);
  }
  return noted;
}

void OffsetCheckpoints::on_written(const OffsetFiles& written) {
  if (written.recovery_points) must_write_recovery_points_ = false;
  if (!written.high_watermarks) return;
  must_write_high_watermarks_ = names_removed_logs_ = false;
  for (auto& [id, log] : logs_) {
    const auto stored = written.high_watermarks->find(id);
    log.stored_high_watermark =
        stored == written.high_watermarks->end() ? Offset(0) : stored->second;
  }
}

}  // namespace millrace::storage
