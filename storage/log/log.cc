#include "storage/log/log.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>

#include "proto/kafka/records/assign.h"
#include "storage/segment/sum.h"

namespace millrace::storage {

Log::Log(LogState state, LogConfig config) : state_(std::move(state)), config_(config) {
  CHECK(!state_.segments.empty());
  CHECK(active().index != nullptr);
  written_end_ = durable_end_ = log_end();
  durable_log_start_ = log_start();
  high_watermark_ = high_watermark_told_ = state_.high_watermark;
  check_invariants();
}

std::uint64_t Log::bytes() const {
  std::uint64_t sum = 0;
  for (const auto& segment : state_.segments) sum += segment.bytes;
  return sum;
}

Offset Log::acked_end() const {
  return state_.damage ? std::max(state_.damage->acked_end, durable_end_) : durable_end_;
}

void Log::note_high_watermark(Offset high_watermark) {
  // Of a log that restarts higher up nothing may be said while a power cut can still bring back the
  // old one.
  if (!truncating_) high_watermark_ = std::min(high_watermark, written_end_);
  state_.producers.note_committed(high_watermark);
}

Offset Log::last_stable_offset(Offset high_watermark) const {
  return std::max(state_.producers.last_stable_offset(high_watermark),
                  std::min(log_start(), high_watermark));
}

std::vector<WriteOp> Log::take_ops() {
  if (!ops_.empty() && high_watermark_ != high_watermark_told_) {
    ops_.push_back(NoteHighWatermarkOp{ref(), high_watermark_});
    high_watermark_told_ = high_watermark_;
  }
  return std::exchange(ops_, {});
}

Status Log::check_writable() const {
  if (state_.damage) {
    return fail(
        ErrorCode::kStorageError,
        fmt::format("{} is damaged from offset {} on and takes no writes: {}", state_.directory,
                    state_.damage->first_offset.value(), state_.damage->what));
  }
  if (refusal_) return fail(*refusal_);
  if (truncating_) return fail(ErrorCode::kStorageError, "the log is being truncated; try again");
  return {};
}

Status Log::check_append(const kafka::ValidatedBatch& batch, LeaderEpoch epoch) const {
  RETURN_IF_ERROR(check_writable());
  if (epoch < state_.epochs.latest()) {
    return fail(ErrorCode::kFencedLeaderEpoch,
                fmt::format("leader epoch {} appends after epoch {}", epoch.value(),
                            state_.epochs.latest().value()));
  }
  CHECK(batch.bytes.size() == batch.header.total_bytes());
  return {};
}

Result<AppendResult> Log::append(kafka::ValidatedBatch batch, LeaderEpoch epoch,
                                 std::optional<TimestampMs> append_time, TimestampMs now) {
  RETURN_IF_ERROR(check_append(batch, epoch));
  const bool idempotent = batch.header.producer_id != kNoProducerId;
  if (idempotent) {
    ASSIGN_OR_RETURN(const auto earlier, state_.producers.check(batch.header));
    if (earlier) {
      return AppendResult{earlier->first_offset(), earlier->last_offset,
                          append_time ? earlier->timestamp : kNoTimestamp, true};
    }
  }
  const Offset first = log_end();
  const SharedBytes header = kafka::assign(batch, first, epoch, append_time);
  if (is_full_for(batch.header, now)) roll();
  note_epoch(epoch, first);
  AppendOp op = begin_append(now);
  enter(op, batch.header, header.view(), batch.bytes.view(), now);
  op.bytes = BytesChain(header);
  op.bytes.append(batch.bytes.slice(kafka::kBatchHeaderBytes));
  ops_.push_back(std::move(op));
  maybe_checkpoint();
  return AppendResult{first, batch.header.last_offset(), append_time.value_or(kNoTimestamp), false};
}

/// An operation for the end of the active segment, without a batch yet; what the log is now can be
/// had back until it is written.
AppendOp Log::begin_append(TimestampMs now) {
  LogSegment& segment = active();
  pending_.push_back(
      {log_end(), segment.max_timestamp, segment.max_timestamp_offset, segment.bytes, {}});
  if (segment.first_append == kNoTimestamp) segment.first_append = now;
  segment.last_append = now;
  return {ref(), segment.files, segment.bytes,          {},
          {},    log_end(),     state_.epochs.latest(), config_.durability};
}

/// Everything that the log knows of a batch, but its bytes.
void Log::enter(AppendOp& op, const kafka::BatchHeader& header, ByteView header_bytes,
                ByteView batch, TimestampMs now) {
  LogSegment& segment = active();
  op.sums.push_back({static_cast<std::uint32_t>(segment.bytes), sum_of(state_.id, header_bytes)});
  op.epoch = header.leader_epoch;
  op.end_offset = header.end_offset();
  index_batch(segment, header, op.sums.back().crc, config_.index_interval_bytes);
  if (header.producer_id != kNoProducerId) {
    pending_.back().producers_before.emplace_back(
        header.producer_id,
        state_.producers.update(header, now, kafka::read_marker(header, batch)));
  }
  segment.bytes += header.total_bytes();
  appended_bytes_ += header.total_bytes();
  segment.end_offset = header.end_offset();
}

void Log::start_epoch(LeaderEpoch epoch) {
  if (epoch > state_.epochs.latest()) note_epoch(epoch, log_end());
}

void Log::note_epoch(LeaderEpoch epoch, Offset start) {
  if (state_.epochs.assign(epoch, start)) write_epochs();
}

void Log::write_epochs() {
  // The change that is under way writes the file itself, and takes back what waits for it.
  if (truncating_) {
    epochs_unsaved_ = true;
    return;
  }
  const std::string text = format_epoch_checkpoint(state_.epochs.entries());
  ops_.push_back(ReplaceFileOp{
      ref(), state_.directory + "/leader-epoch-checkpoint", {text.begin(), text.end()}});
}

/// Whether the batch belongs into a new segment.
bool Log::is_full_for(const kafka::BatchHeader& next, TimestampMs now) const {
  const LogSegment& segment = state_.segments.back();
  if (segment.bytes == 0) return false;
  const bool full = segment.bytes + next.total_bytes() > config_.segment_bytes ||
                    next.last_offset() - segment.files->base_offset > kRelativeOffsetMax;
  const bool index_full =
      segment.index->offsets().size() * kOffsetEntryBytes >= config_.index_bytes_max ||
      segment.index->times().size() * kTimeEntryBytes >= config_.index_bytes_max ||
      segment.index->sums().size() >= kSumEntriesMax;
  const std::int64_t segment_ms =
      std::min(config_.segment_ms - config_.segment_jitter_ms,
               config_.compacts ? config_.max_compaction_lag_ms : INT64_MAX);
  return full || index_full || is_too_old_for(segment, next, segment_ms, now);
}

void Log::on_written(const LogWritten& event) {
  if (event.log != ref()) return;
  written_end_ = std::max(written_end_, event.end_offset);
  while (!pending_.empty() && pending_.front().end_before < written_end_) pending_.pop_front();
}

void Log::on_durable(const LogDurable& event) {
  if (event.log != ref()) return;
  durable_end_ = std::max(durable_end_, std::min(event.end_offset, written_end_));
  durable_log_start_ = std::max(durable_log_start_, std::min(event.log_start, log_start()));
}

void Log::on_saved(const SegmentSaved& event) {
  LogSegment& segment = state_.segments[segment_holding(event.base_offset)];
  const bool this_one = segment.files->base_offset == event.base_offset &&
                        segment.bytes == event.size && &segment != &active();
  if (!this_one || segment.saved) return;
  segment.saved = true;
  note_loaded_index(segment);
}

void Log::on_write_failed(const LogWriteFailed& event) {
  if (event.log != ref()) return;
  CHECK_MSG(!truncating_, "a write failed, but none was in progress: " + describe());
  ++generation_;
  std::erase_if(ops_, [](const WriteOp& op) { return !survives_failure(op); });
  rewind(event.good_end);
  // What the writer dropped with the old generation and still has to happen. The flush makes it
  // report, under the new one, what of the old was made durable.
  if (active().bytes == 0)
    ops_.push_back(CreateSegmentOp{ref(), active().files, config_.preallocate_bytes});
  write_epochs();
  if (state_.compaction != CompactionState()) write_compaction_state();
  flush();
  if (refusal_ && refusal_->code == ErrorCode::kStorageError) return;
  refusal_ = Error{ErrorCode::kNoSpace, "no space left for " + state_.directory +
                                            "; appends are refused until space returns (" +
                                            event.error.message + ")"};
}

void Log::resume() {
  if (refusal_ && refusal_->code == ErrorCode::kNoSpace) refusal_.reset();
}

void Log::on_fenced(const Error& error) {
  refusal_ = Error{ErrorCode::kStorageError,
                   "the log directory failed and is out of use: " + error.message};
}

void Log::rewind(Offset end) {
  CHECK_MSG(end == written_end_, "a failed write did not start at the written end of the log");
  const std::size_t segments_before = state_.segments.size();
  while (state_.segments.size() > 1 && active().files->base_offset > end)
    state_.segments.pop_back();
  LogSegment& segment = active();
  CHECK_MSG(segment.index != nullptr && !segment.saved,
            "a segment was saved before it was written");
  if (state_.segments.size() < segments_before)
    segment.index = std::make_shared<SegmentIndex>(*segment.index);  // plans share the old one
  for (; !pending_.empty(); pending_.pop_back()) {
    Pending& last = pending_.back();
    CHECK(last.end_before >= end);
    auto& producers = last.producers_before;
    for (auto each = producers.rbegin(); each != producers.rend(); ++each)
      state_.producers.undo(each->first, std::move(each->second));
    if (last.end_before < segment.files->base_offset) continue;
    segment.bytes = last.position;
    segment.max_timestamp = last.max_timestamp;
    segment.max_timestamp_offset = last.max_timestamp_offset;
  }
  state_.producers.undo_markers(end);
  forget_deleted_copies();
  segment.end_offset = end;
  segment.index->cut(static_cast<std::uint32_t>(end - segment.files->base_offset), segment.bytes);
  restore_first_times(segment);
  // The leader's epoch stays, though it has no records any more.
  state_.epochs.truncate_from_end(end + 1);
  std::erase_if(state_.snapshots, [&](Offset at) { return at > end; });
}

void Log::check_invariants() const {
  CHECK_MSG(
      state_.log_start <= durable_end_ && durable_end_ <= written_end_ && written_end_ <= log_end(),
      describe());
  for (std::size_t i = 0; i < state_.segments.size(); ++i) {
    const LogSegment& segment = state_.segments[i];
    const bool last = i + 1 == state_.segments.size();
    CHECK_MSG(segment.files->base_offset <= segment.end_offset, describe());
    CHECK_MSG(last || segment.end_offset <= state_.segments[i + 1].files->base_offset, describe());
    CHECK_MSG(segment.index != nullptr || (segment.saved && !last), describe());
  }
  CHECK_MSG(pending_.empty() == (written_end_ == log_end()), describe());
  CHECK_MSG(loaded_.size() <= kLoadedIndexesMax, describe());
}

std::string Log::describe() const {
  std::string text = fmt::format(
      "log {} start={} durable={} written={} end={} epoch={} producers={}", state_.directory,
      state_.log_start.value(), durable_end_.value(), written_end_.value(), log_end().value(),
      state_.epochs.latest().value(), state_.producers.producers().size());
  if (state_.damage) text += fmt::format(" damaged-from={}", state_.damage->first_offset.value());
  if (refusal_) text += " refusing=" + std::string(name_of(refusal_->code));
  for (const auto& segment : state_.segments) {
    text += fmt::format("\n  segment {} end={} bytes={}", segment.files->base_offset.value(),
                        segment.end_offset.value(), segment.bytes);
  }
  return text;
}

}  // namespace millrace::storage
