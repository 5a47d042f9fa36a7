#include <algorithm>

#include "storage/log/log.h"

/// The part of Log that truncates the log, or restarts it empty.
namespace millrace::storage {

TruncationPlan Log::plan_truncate(Offset end, TimestampMs now) {
  CHECK_MSG(end >= log_start() && end <= log_end() && pending_.empty(), describe());
  CHECK_MSG(!state_.damage || end <= state_.damage->first_offset, describe());
  constexpr std::size_t kHeadersAtATime = std::size_t{64} << 10;
  const std::size_t number = segment_holding(end);
  TruncationPlan plan{plan_for(number, end, log_end(), kHeadersAtATime),
                      {state_.directory,
                       state_.snapshots,
                       {},
                       log_start(),
                       end,
                       config_.producers_max,
                       now,
                       state_.compaction.marks.purged_end,
                       state_.compaction.compacted_end()}};
  if (const auto& index = state_.segments[number].index)
    plan.read.index = std::make_shared<const SegmentIndex>(*index);
  for (std::size_t i = 0; i <= number; ++i) {
    const LogSegment& segment = state_.segments[i];
    plan.producers.segments.push_back(
        {segment.files, segment.bytes, i < number ? segment.index : plan.read.index});
  }
  return plan;
}

/// The steps that truncation and restart share. `end` is the new log end offset.
void Log::begin_change(Offset end) {
  ++generation_;
  truncating_ = true;
  durable_end_ = std::min(durable_end_, end);
  written_end_ = end;
  high_watermark_ = std::min(high_watermark_, end);
  state_.high_watermark = std::min(state_.high_watermark, end);
  checkpointed_ = kNoOffset;
  checkpointed_bytes_ = 0;
  pass_.reset();
}

bool Log::truncate(const Cut& cut) {
  CHECK_MSG(pending_.empty() && cut.end <= log_end(), describe());
  if (cut.generation != generation_ || cut.asked < log_start()) return false;
  // log_start may be inside a batch, or before a gap. Also, compaction may have removed older
  // records because of ones that are truncated now. In both cases the whole log is fetched again.
  if (cut.end < std::max(log_start(), state_.compaction.marks.reason_end)) {
    restart_at(log_start());
    return true;
  }
  const std::size_t number = segment_holding(cut.segment_base);
  LogSegment& segment = state_.segments[number];
  if (segment.files != cut.files) return false;                              // compacted since
  if (replacing_ && cut.end < replacing_->segment.end_offset) return false;  // ... or about to be
  begin_change(cut.end);
  TruncateOp op{ref(), segment.files, cut.position, cut.end, {}, {}, {}};
  for (std::size_t i = number + 1; i < state_.segments.size(); ++i)
    op.removed.push_back(state_.segments[i].files);
  if (state_.damage) {
    const auto& behind = state_.damage->behind;
    op.removed.insert(op.removed.end(), behind.begin(), behind.end());
    state_.damage.reset();
  }
  state_.segments.resize(number + 1);
  segment.index = cut.index;
  segment.saved = false;
  segment.bytes = cut.position;
  segment.end_offset = cut.end;
  segment.max_timestamp = cut.max_timestamp;
  segment.max_timestamp_offset = cut.max_timestamp_offset;
  segment.bytes_since_entry = 0;
  restore_first_times(segment);
  std::erase_if(loaded_,
                [&](const LoadedIndex& index) { return index.segment_base >= cut.segment_base; });
  state_.epochs.truncate_from_end(cut.end);
  state_.producers = cut.producers;
  for (; !state_.snapshots.empty() && state_.snapshots.back() > cut.end;
       state_.snapshots.pop_back())
    op.stale_files.push_back(snapshot_path(state_.directory, state_.snapshots.back()));
  const std::string epochs = format_epoch_checkpoint(state_.epochs.entries());
  op.epoch_cache.assign(epochs.begin(), epochs.end());
  // The records that replace the truncated ones have not been compacted.
  if (state_.compaction.truncate_from_end(cut.end)) {
    const std::string compaction = format_compaction_state(state_.compaction);
    op.compaction_state.assign(compaction.begin(), compaction.end());
  }
  ops_.push_back(std::move(op));
  return true;
}

void Log::restart_at(Offset offset, std::int64_t markers_before) {
  if (offset == log_start())
    markers_before = std::max(markers_before, offset - lowest_fetch_offset());
  begin_change(offset);
  LogSegment segment;
  segment.files = std::make_shared<SegmentFiles>(SegmentFiles{state_.directory, offset, nullptr});
  segment.end_offset = offset;
  segment.index = std::make_shared<SegmentIndex>();
  RestartOp op{ref(), segment.files, std::nullopt};
  if (state_.damage) op.damaged_from = state_.damage->segment_base;
  ops_.push_back(std::move(op));

  LogState fresh;
  fresh.id = state_.id;
  fresh.directory = state_.directory;
  fresh.segments.push_back(std::move(segment));
  fresh.log_start = fresh.high_watermark = durable_end_ = durable_log_start_ = offset;
  fresh.producers = ProducerState(config_.producers_max);
  fresh.producers.markers().set_log_start(offset);
  if (markers_before > 0) fresh.producers.markers().restore({{offset + -markers_before, offset}});
  state_ = std::move(fresh);
  aborted_start_ = Offset(0);
  pending_.clear();
  loaded_.clear();
  replacing_.reset();
}

void Log::mark_damaged(Offset offset, const std::string& what) {
  CHECK_MSG(offset >= log_start() && offset < log_end() && !state_.damage, describe());
  const SegmentFiles& files = *state_.segments[segment_holding(offset)].files;
  state_.damage =
      Damage{files.path(".log"), 0,           std::max(files.base_offset, log_start()), what,
             files.base_offset,  durable_end_};
}

void Log::on_truncated(const LogTruncated& event) {
  if (event.log != ref()) return;
  truncating_ = false;  // the truncation's commit round has reported the durable end
  if (std::exchange(epochs_unsaved_, false)) write_epochs();
  if (log_start() == log_end() && lowest_fetch_offset() < log_start()) snapshot_producers();
}

}  // namespace millrace::storage
