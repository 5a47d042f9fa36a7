#include <algorithm>

#include "storage/log/log.h"

/// The part of Log that deletes the oldest records, by retention or on request.
namespace millrace::storage {

void Log::delete_records(Offset offset) {
  CHECK(offset <= log_end());
  offset = std::min(offset, written_end_);
  if (offset <= log_start()) return;
  // If all its records are deleted, the active segment is removed too, which frees its space.
  if (offset == log_end() && !state_.damage && !refusal_) roll();
  remove_segments_below(offset);
}

void Log::remove_segments_below(Offset offset) {
  state_.log_start = offset;
  state_.epochs.truncate_from_start(offset);
  state_.producers.markers().set_log_start(offset);
  forget_deleted_copies();
  durable_end_ = std::max(durable_end_, offset);
  DeleteSegmentsOp op{ref(), {}, offset, {}};
  // While compaction reads or replaces segments, they stay; they are removed when it ends.
  while (!pass_ && !replacing_ && state_.segments.size() > 1 &&
         state_.segments.front().end_offset <= offset) {
    op.segments.push_back(state_.segments.front().files);
    forget_loaded_index(state_.segments.front().files->base_offset);
    state_.segments.erase(state_.segments.begin());
  }
  op.stale_files = forget_snapshots();
  if (config_.snapshots_markers && lowest_fetch_offset() < offset)
    op.urgent_snapshot = snapshot_path(state_.directory, offset);
  forget_aborted_below(offset, op.stale_files);
  ops_.push_back(std::move(op));
}

/// The source of a mirror may delete a marker before it is copied. Its transaction would stay open
/// here for ever, and hold back the last stable offset.
void Log::forget_deleted_copies() {
  state_.producers.forget_transactions_below(std::min(log_start(), config_.copied_end));
}

void Log::forget_aborted_below(Offset offset, std::vector<std::string>& stale_files) {
  if (state_.producers.aborted().empty()) return;
  aborted_start_ = std::max(aborted_start_, offset);
  for (const AbortedFile& file : state_.producers.aborted().truncate_from_start(offset))
    stale_files.push_back(file.path(state_.directory));
}

/// `newer_bytes` is the size of the log after the segment.
bool Log::waits_for_readers(const LogSegment& segment, std::uint64_t newer_bytes, Offset read_end,
                            TimestampMs now) const {
  const std::int64_t age_max = config_.retention_groups_max_ms;
  const std::int64_t bytes_max = config_.retention_groups_max_bytes;
  const TimestampMs time = youngest_time(segment);
  const bool is_young = age_max < 0 || time == kNoTimestamp || now - time <= age_max;
  const bool fits = bytes_max < 0 || newer_bytes < static_cast<std::uint64_t>(bytes_max);
  return segment.end_offset > read_end && is_young && fits;
}

bool Log::apply_retention(TimestampMs now, Offset high_watermark, Offset read_end) {
  if (!config_.delete_by_retention || state_.damage || refusal_ || truncating_) return false;
  Offset keep_from = log_start();
  std::uint64_t left = bytes();
  for (const LogSegment& segment : state_.segments) {
    left -= segment.bytes;
    const bool may_go = segment.bytes > 0 && segment.end_offset <= high_watermark &&
                        !waits_for_readers(segment, left, read_end, now);
    if (!may_go) break;
    const TimestampMs time = youngest_time(segment);
    const bool is_old =
        config_.retention_ms >= 0 && time != kNoTimestamp && now - time > config_.retention_ms;
    const bool is_too_much =
        config_.retention_bytes >= 0 && left >= static_cast<std::uint64_t>(config_.retention_bytes);
    if (is_old || is_too_much) {
      keep_from = segment.end_offset;
    } else if (!config_.compacts || segment.max_timestamp != kNoTimestamp) {
      break;
    }  // else compaction has emptied the segment: it is deleted with the next one
  }
  if (keep_from <= log_start()) return false;
  delete_records(keep_from);
  return true;
}

}  // namespace millrace::storage
