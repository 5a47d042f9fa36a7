#include "storage/writer/offset_checkpoints.h"

#include <algorithm>

#include "storage/checkpoint_file.h"
#include "storage/whole_file.h"

namespace millrace::storage {

Status OffsetCheckpoints::write_all() {
  PartitionOffsets ends;
  PartitionOffsets starts;
  for (const auto& [id, log] : logs_) {
    ends[id] = log.checkpointed_end;
    if (log.log_start > Offset(0)) starts[id] = log.log_start;
  }
  const auto write = [&](const char* name, const PartitionOffsets& offsets) {
    return replace_whole_file(files_, directory_ + name,
                              as_bytes(format_partition_offsets(offsets)));
  };
  RETURN_IF_ERROR(write(kRecoveryPointFile, ends));
  RETURN_IF_ERROR(write(kLogStartFile, starts));
  const bool moved = std::any_of(logs_.begin(), logs_.end(), [](const auto& each) {
    return each.second.high_watermark != each.second.stored_high_watermark;
  });
  return moved || !removed_.empty() ? write_high_watermarks() : Status();
}

Status OffsetCheckpoints::write_high_watermarks() {
  PartitionOffsets noted;
  for (auto& [id, log] : logs_) {
    if (log.high_watermark > Offset(0)) noted[id] = log.high_watermark;
    // Whether the new file or the old one is there after a failure is not known.
    log.stored_high_watermark = std::max(log.stored_high_watermark, log.high_watermark);
  }
  RETURN_IF_ERROR(
      replace_whole_file(files_, directory_ + kHighWatermarkFile,
                         as_bytes(format_partition_offsets(noted, kHighWatermarkVersion))));
  for (auto& [id, log] : logs_) log.stored_high_watermark = log.high_watermark;
  removed_.clear();
  return {};
}

}  // namespace millrace::storage
