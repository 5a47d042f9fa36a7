#include <fmt/format.h>

#include <algorithm>

#include "storage/log/log.h"

/// How a log rolls, saves its state and is closed.
namespace millrace::storage {

void Log::roll() {
  if (active().bytes == 0 || truncating_) return;  // a cut comes first
  seal(active());
  open_segment(log_end());
  snapshot_producers();
}

void Log::seal(LogSegment& segment) {
  finish_time_index(segment);
  save(segment, false);
}

void Log::save(const LogSegment& segment, bool is_awaited) {
  ops_.push_back(SealSegmentOp{ref(), segment.files, segment.bytes, segment.index->encode_offsets(),
                               segment.index->encode_times(), is_awaited});
}

void Log::open_segment(Offset base) {
  LogSegment segment;
  segment.files = std::make_shared<SegmentFiles>(SegmentFiles{state_.directory, base, nullptr});
  segment.end_offset = base;
  segment.index = std::make_shared<SegmentIndex>();
  checkpointed_bytes_ = 0;
  ops_.push_back(CreateSegmentOp{ref(), segment.files, config_.preallocate_bytes});
  state_.segments.push_back(std::move(segment));
}

void Log::snapshot_producers() {
  if (!state_.snapshots.empty() && state_.snapshots.back() == log_end()) return;
  for (auto& [file, bytes] : state_.producers.aborted().take_full_files())
    ops_.push_back(ReplaceFileOp{ref(), file.path(state_.directory), std::move(bytes)});
  ops_.push_back(
      ReplaceFileOp{ref(), snapshot_path(state_.directory, log_end()),
                    encode_producer_snapshot(state_.producers, config_.snapshots_markers)});
  state_.snapshots.push_back(log_end());
  if (auto stale = forget_snapshots(); !stale.empty())
    ops_.push_back(DeleteSegmentsOp{ref(), {}, log_start(), std::move(stale)});
}

/// The newest snapshot is the one that recovery wants; those at the beginning of a segment are what
/// a truncation or a broken newest one would need. All others go.
std::vector<std::string> Log::forget_snapshots() {
  std::vector<std::string> stale;
  auto& snapshots = state_.snapshots;
  std::erase_if(snapshots, [&](Offset at) {
    const bool needed =
        at == snapshots.back() || state_.segments[segment_holding(at)].files->base_offset == at;
    if (!needed) stale.push_back(snapshot_path(state_.directory, at));
    return !needed;
  });
  return stale;
}

void Log::checkpoint() {
  if (state_.damage || refusal_ || truncating_ || checkpointed_ == log_end()) return;
  checkpointed_ = log_end();
  checkpointed_bytes_ = active().bytes;
  if (active().bytes > 0) seal(active());  // appends may follow: the files are replaced whole
  snapshot_producers();
}

void Log::maybe_checkpoint() {
  const std::uint64_t bytes = active().bytes;
  if (bytes - std::min(bytes, checkpointed_bytes_) >= std::max(kCheckpointBytes, bytes / 16))
    checkpoint();
}

void Log::note_scrub(const ScrubProgress& progress) {
  state_.scrub = progress;
  if (log_start() == log_end() || refusal_ || truncating_) return;
  const std::string text = format_scrub_progress(progress);
  ops_.push_back(
      ReplaceFileOp{ref(), state_.directory + "/" + kScrubFile, {text.begin(), text.end()}});
}

void Log::close() {
  checkpoint();
  flush();
}

void Log::flush() {
  ops_.push_back(FlushOp{ref(), log_end()});
}

void Log::expire_producers(TimestampMs now) {
  state_.producers.expire(now, config_.producer_expiry_ms);
}

}  // namespace millrace::storage
