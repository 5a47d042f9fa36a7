#include "storage/log/log.h"

#include <fmt/format.h>

#include <algorithm>

#include "proto/kafka/records/assign.h"
#include "storage/log/retention.h"
#include "storage/planted.h"
#include "storage/segment/sum.h"

namespace millrace::storage {

Log::Log(LogState state, LogConfig config)
    : context_{std::move(state.directory), std::move(config), state.log_start,
               std::move(state.corruption)},
      writes_(state.id),
      segments_(std::move(state.segments)),
      producers_(context_, segments_, std::move(state.producers), std::move(state.snapshots)),
      compactor_(context_, segments_, producers_, writes_, std::move(state.compaction)),
      epochs_(std::move(state.epochs)),
      scrub_(state.scrub),
      recovered_high_watermark_(state.high_watermark) {
  check_invariants();
}

void Log::set_config(const LogConfig& config) {
  context_.config = config;
  producers_.apply_limit();
  producers_.forget_deleted_copies();
}

Offset Log::acked_end() const {
  return corruption() ? std::max(corruption()->acked_end, durable_end_) : durable_end_;
}

void Log::note_high_watermark(Offset high_watermark) {
  // During a restart at a higher offset, a power cut can still bring back the old log.
  if (!truncating()) high_watermark_ = std::min(high_watermark, written_end_);
  producers_.on_committed(high_watermark);
}

// --- Appends ---

Status Log::check_writable() const {
  if (corruption()) {
    return fail(ErrorCode::kStorageError,
                fmt::format("{} is damaged from offset {} on and takes no writes: {}", directory(),
                            corruption()->first_offset.value(), corruption()->what));
  }
  if (refusal()) return fail(*refusal());
  if (truncating()) return fail(ErrorCode::kStorageError, "the log is being truncated; try again");
  return {};
}

Result<AppendResult> Log::append(kafka::ValidatedBatch batch, LeaderEpoch epoch,
                                 std::optional<TimestampMs> append_time, TimestampMs now) {
  RETURN_IF_ERROR(check_writable());
  if (epoch < epochs_.latest()) {
    return fail(ErrorCode::kFencedLeaderEpoch,
                fmt::format("leader epoch {} appends after epoch {}", epoch.value(),
                            epochs_.latest().value()));
  }
  CHECK(batch.bytes.size() == batch.header.total_bytes());
  if (batch.header.producer_id != kNoProducerId) {
    ASSIGN_OR_RETURN(const auto earlier, producers().check(batch.header));
    if (earlier) {
      return AppendResult{earlier->first_offset(), earlier->last_offset,
                          append_time ? earlier->timestamp : kNoTimestamp, true};
    }
  }
  const Offset first = log_end();
  const SharedBytes header = kafka::assign(batch, first, epoch, append_time);
  if (needs_roll(batch.header, now)) roll();
  if (epochs_.assign(epoch, first) || has_unsaved_epochs_) write_epochs();
  AppendOp op = begin_append(now);
  add_batch(op, batch.header, header.view(), batch.bytes.view(), now);
  op.bytes = BytesChain(header);
  op.bytes.append(batch.bytes.slice(kafka::kBatchHeaderBytes));
  writes_.add(std::move(op));
  maybe_checkpoint();
  return AppendResult{first, batch.header.last_offset(), append_time.value_or(kNoTimestamp), false};
}

Result<Offset> Log::append_replicated(const SharedBytes& run, TimestampMs now) {
  RETURN_IF_ERROR(check_writable());
  // Not the latest epoch in the cache: a leader may have started an epoch and lost leadership
  // before its first record.
  const LeaderEpoch last_epoch = epochs_.epoch_at(log_end() - 1);
  ASSIGN_OR_RETURN(const auto checked, check_replicated_run(run.view(), log_end(), last_epoch));
  record_leader_epochs(checked);
  for (std::span<const ReplicatedBatch> left = checked; !left.empty();) {
    if (needs_roll(left.front().header, now)) roll();
    left = left.subspan(append_to_active(run, left, now));
  }
  maybe_checkpoint();
  return log_end();
}

/// Appends the first batch, and all following ones that fit, in one write. Returns their number.
std::size_t Log::append_to_active(const SharedBytes& run, std::span<const ReplicatedBatch> batches,
                                  TimestampMs now) {
  AppendOp op = begin_append(now);
  std::size_t taken = 0;
  std::size_t bytes = 0;
  for (const ReplicatedBatch& batch : batches) {
    const kafka::BatchHeader& header = batch.header;
    if (taken > 0 && needs_roll(header, now)) break;
    const ByteView whole = run.view().subspan(batch.position, header.total_bytes());
    add_batch(op, header, whole.first(kafka::kBatchHeaderBytes), whole, now);
    bytes += header.total_bytes();
    ++taken;
  }
  op.bytes = BytesChain(run.slice(batches.front().position, bytes));
  writes_.add(std::move(op));
  return taken;
}

bool Log::needs_roll(const kafka::BatchHeader& next, TimestampMs now) const {
  const LogSegment& segment = segments_.active();
  if (segment.bytes == 0) return false;
  const bool is_full = segment.bytes + next.total_bytes() > config().segment_bytes ||
                       next.last_offset() - segment.files->base_offset > kRelativeOffsetMax;
  const SegmentIndex::EntryCounts entries = segment.index->counts();
  const bool is_index_full = entries.offsets * kOffsetEntryBytes >= config().index_bytes_max ||
                             entries.times * kTimeEntryBytes >= config().index_bytes_max ||
                             entries.sums >= kSumEntriesMax;
  const std::int64_t segment_ms =
      std::min(config().segment_ms - config().segment_jitter_ms,
               config().compacts ? config().max_compaction_lag_ms : INT64_MAX);
  return is_full || is_index_full || is_too_old_for(segment, next, segment_ms, now);
}

AppendOp Log::begin_append(TimestampMs now) {
  segments_.begin_append(now);
  const LogSegment& active = segments_.active();
  return {ref(), active.files, active.bytes,     {},
          {},    log_end(),    epochs_.latest(), config().durability};
}

/// The caller adds the batch's bytes to `op`.
void Log::add_batch(AppendOp& op, const kafka::BatchHeader& header, ByteView header_bytes,
                    ByteView batch, TimestampMs now) {
  const std::uint32_t checksum = sum_of(id(), header_bytes);
  op.sums.push_back({static_cast<std::uint32_t>(segments_.active().bytes), checksum});
  op.epoch = header.leader_epoch;
  op.end_offset = header.end_offset();
  segments_.add_batch(header, checksum, config().index_interval_bytes);
  if (header.producer_id != kNoProducerId) producers_.add_batch(header, batch, now);
  appended_bytes_ += header.total_bytes();
  newest_batch_ = fills_recent_ ? recent_->add(newest_batch_, header, header_bytes, batch)
                                : RecentBatches::Link();
}

/// The file is written with the first record, because recovery drops an epoch without records.
void Log::start_epoch(LeaderEpoch epoch) {
  if (epoch > epochs_.latest() && epochs_.assign(epoch, log_end())) has_unsaved_epochs_ = true;
}

/// Runs before the batches are appended: a checkpoint in between must not move the recovery point
/// past the start of an epoch that only the batches record.
void Log::record_leader_epochs(std::span<const ReplicatedBatch> batches) {
  bool has_changed = has_unsaved_epochs_;
  for (const ReplicatedBatch& batch : batches)
    has_changed =
        epochs_.assign(batch.header.leader_epoch, batch.header.base_offset) || has_changed;
  if (has_changed) write_epochs();
}

void Log::write_epochs() {
  // A truncation writes the file itself, and discards a version that waits for a checkpoint.
  has_unsaved_epochs_ = truncating();
  if (has_unsaved_epochs_) return;
  writes_.replace_file(directory() + "/leader-epoch-checkpoint",
                       format_epoch_checkpoint(epochs_.entries()));
}

// --- Reads ---

Offset Log::readable_end() const {
  return corruption() ? std::min(written_end_, corruption()->first_offset) : written_end_;
}

Result<std::optional<ReadPlan>> Log::plan_read(Offset from, Offset limit, std::size_t max_bytes) {
  // A consumer must not reset its position because acknowledged records are corrupt.
  if (from < log_start() || from > std::max(log_end(), acked_end())) {
    return fail(ErrorCode::kOffsetOutOfRange,
                fmt::format("offset {} is outside [{}, {}]", from.value(), log_start().value(),
                            log_end().value()));
  }
  if (corruption() && from >= corruption()->first_offset) {
    return fail(ErrorCode::kStorageError,
                fmt::format("offset {} is at or above damage in {} (from offset {})", from.value(),
                            corruption()->file, corruption()->first_offset.value()));
  }
  limit = std::min(limit, readable_end());
  if (from >= limit) return std::optional<ReadPlan>();
  std::size_t number = segments_.number_of(from);
  // Compaction and deletion may leave offsets that no segment holds.
  while (from >= segments_[number].end_offset && number + 1 < segments_.size()) ++number;
  std::optional plan(segments_.plan_read(ref(), number, from, limit, max_bytes));
  plan->loaded_index_bytes_max = config().loaded_index_bytes_max;
  return plan;
}

Result<ReadResult> Log::read_from_memory(const ReadPlan& plan, ReadMemory& memory) const {
  if (recent_ != nullptr) {
    if (auto read = recent_->read(newest_batch_, plan, memory)) return std::move(*read);
  }
  return read_cached(plan, memory);
}

std::vector<ReadPlan> Log::plan_find_by_time(TimestampMs timestamp, Offset limit) {
  auto plans =
      segments_.plan_find_by_time(ref(), timestamp, log_start(), std::min(limit, readable_end()));
  for (ReadPlan& plan : plans) plan.loaded_index_bytes_max = config().loaded_index_bytes_max;
  return plans;
}

bool Log::outdated(const ReadPlan& plan) const {
  if (plan.generation != ref().generation || plan.from < log_start()) return true;
  // Records that compaction has removed since may belong to a transaction that is forgotten.
  if (plan.index && plan.from >= producers_.aborted_start()) return false;
  const LogSegment& segment = segments_.holding(plan.files->base_offset);
  if (segment.files != plan.files) return true;
  // The read may have loaded the index files of the segment's replacement.
  return !plan.index && compactor_.is_replacing() && segment.saved && segment.index;
}

FoundRecord Log::max_timestamp() const {
  const LogSegment& largest = *std::ranges::max_element(segments_, {}, &LogSegment::max_timestamp);
  if (largest.max_timestamp == kNoTimestamp) return {};
  return {largest.max_timestamp_offset, largest.max_timestamp,
          epochs_.epoch_at(largest.max_timestamp_offset)};
}

// --- Removal of records ---

void Log::delete_records(Offset offset) {
  CHECK(offset <= log_end());
  offset = std::min(offset, written_end_);
  if (offset <= log_start()) return;
  // If all its records are deleted, the active segment is removed too, which frees its space.
  if (offset == log_end() && context_.is_writable()) roll();
  move_log_start(offset);
}

void Log::move_log_start(Offset offset) {
  context_.log_start = offset;
  epochs_.truncate_from_start(offset);
  durable_end_ = std::max(durable_end_, offset);
  DeleteSegmentsOp op{ref(), segments_.remove_below(offset), offset, {}};
  op.stale_files = producers_.on_log_start_moved();
  if (config().tier.is_enabled || (config().snapshots_markers && lowest_fetch_offset() < offset))
    op.urgent_snapshot = snapshot_path(directory(), offset);
  writes_.add(std::move(op));
}

bool Log::apply_retention(TimestampMs now, Offset high_watermark, Offset read_end) {
  if (!config().delete_by_retention || !context_.is_writable()) return false;
  std::vector<SegmentSummary> summaries;
  summaries.reserve(segments_.size());
  for (const LogSegment& each : segments_)
    summaries.push_back(
        {each.bytes, each.end_offset, youngest_time(each), each.max_timestamp != kNoTimestamp});
  const Offset start = retention_start(summaries, config(), now, high_watermark, read_end);
  if (start <= log_start()) return false;
  delete_records(start);
  return true;
}

void Log::end_compaction(std::uint64_t pass, Offset end, TimestampMs now) {
  if (!compactor_.is_current(pass)) return;
  compactor_.end_pass(end, now);
  move_log_start(log_start());
}

TruncationPlan Log::plan_truncate(Offset end, TimestampMs now) {
  CHECK_MSG(end >= log_start() && end <= readable_end() && !segments_.has_unwritten(), describe());
  constexpr std::size_t kStepBytes = std::size_t{64} << 10;
  const std::size_t number = segments_.number_of(end);
  const CompactionState& compaction = compactor_.state();
  TruncationPlan plan{segments_.plan_read(ref(), number, end, log_end(), kStepBytes),
                      {directory(),
                       producers_.snapshots(),
                       {},
                       log_start(),
                       end,
                       config().producers_max,
                       now,
                       compaction.marks.purged_end,
                       compaction.compacted_end(),
                       id()}};
  plan.read.end = segments_[number].bytes;
  if (const auto& index = segments_[number].index)
    plan.read.index = std::make_shared<const SegmentIndex>(*index);
  for (std::size_t i = 0; i <= number; ++i) {
    const LogSegment& segment = segments_[i];
    plan.producers.segments.push_back(
        {segment.files, segment.bytes, i < number ? segment.index : plan.read.index});
  }
  return plan;
}

/// The steps that truncation and restart share. `end` is the new log end offset.
void Log::begin_truncation(Offset end) {
  writes_.begin_generation();
  context_.is_truncating = true;
  if (!planted(Bug::kRecentBatchesKept)) newest_batch_ = {};
  durable_end_ = std::min(durable_end_, end);
  written_end_ = end;
  high_watermark_ = std::min(high_watermark_, end);
  recovered_high_watermark_ = std::min(recovered_high_watermark_, end);
  checkpointed_bytes_ = 0;
}

bool Log::truncate(const TruncationPoint& point) {
  CHECK_MSG(!segments_.has_unwritten() && point.end <= log_end(), describe());
  if (point.generation != ref().generation || point.requested_end < log_start()) return false;
  // log_start may be inside a batch, or before a gap. Also, compaction may have removed older
  // records because of ones that are truncated now. In both cases the whole log is fetched again.
  if (point.end < std::max(log_start(), compactor_.state().marks.reason_end)) {
    restart_at(log_start());
    return true;
  }
  const std::size_t number = segments_.number_of(point.segment_base);
  if (segments_[number].files != point.files || compactor_.is_replacing_above(point.end))
    return false;
  begin_truncation(point.end);
  TruncateOp op{ref(), point.files, point.position, point.end, {}, {}, {}};
  op.removed = segments_.truncate(number, {point.position, point.end, point.index,
                                           point.max_timestamp, point.max_timestamp_offset});
  if (const auto corrupt = std::exchange(context_.corruption, std::nullopt))
    op.removed.insert(op.removed.end(), corrupt->behind.begin(), corrupt->behind.end());
  op.stale_files = producers_.truncate(point.end, point.producers);
  epochs_.truncate_from_end(point.end);
  const std::string epochs = format_epoch_checkpoint(epochs_.entries());
  op.epoch_cache.assign(epochs.begin(), epochs.end());
  const std::string compaction = compactor_.truncate(point.end);
  op.compaction_state.assign(compaction.begin(), compaction.end());
  writes_.add(std::move(op));
  return true;
}

void Log::restart_at(Offset offset, std::int64_t markers_before) {
  if (offset == log_start())
    markers_before = std::max(markers_before, offset - lowest_fetch_offset());
  writes_.add(begin_restart(offset, markers_before));
}

void Log::restart_with(Offset offset, const ProducerSnapshot& producers, TimestampMs now) {
  RestartOp op = begin_restart(offset, 0);
  op.producer_snapshot = producers_.restore(producers, now);
  writes_.add(std::move(op));
}

RestartOp Log::begin_restart(Offset offset, std::int64_t markers_before) {
  begin_truncation(offset);
  context_.log_start = recovered_high_watermark_ = durable_end_ = durable_log_start_ = offset;
  segments_ = SegmentList(std::vector{make_empty_segment(directory(), offset)});
  producers_.restart_at(offset, markers_before);
  compactor_.restart();
  epochs_ = LeaderEpochCache();
  scrub_ = {};
  RestartOp op{ref(), segments_.active().files, std::nullopt};
  if (const auto corrupt = std::exchange(context_.corruption, std::nullopt))
    op.damaged_from = corrupt->segment_base;
  return op;
}

// --- Corruption ---

void Log::mark_corrupt(Offset offset, const std::string& what) {
  CHECK_MSG(offset >= log_start() && offset < log_end() && !corruption(), describe());
  const SegmentFiles& files = *segments_.holding(offset).files;
  const Offset first = std::max(files.base_offset, log_start());
  context_.corruption = {files.path(".log"), 0, first, what, files.base_offset, durable_end_};
}

void Log::note_scrub(const ScrubProgress& progress) {
  scrub_ = progress;
  if (log_start() == log_end() || refusal() || truncating()) return;
  writes_.replace_file(directory() + "/" + kScrubFile, format_scrub_progress(progress));
}

// --- Maintenance ---

void Log::seal_active(SealSegmentOp::Waiter waiter) {
  segments_.seal_active();
  writes_.save_indexes(segments_.active(), waiter);
}

void Log::roll() {
  if (segments_.active().bytes == 0 || truncating()) return;
  seal_active();
  segments_.roll(directory());
  newest_batch_ = {};
  checkpointed_bytes_ = 0;
  writes_.add(CreateSegmentOp{ref(), segments_.active().files, config().preallocate_bytes});
  producers_.take_snapshot(writes_);
}

void Log::roll_if_old(TimestampMs now) {
  if (!config().compacts || !context_.is_writable() || segments_.has_unwritten()) return;
  const TimestampMs first_append = segments_.active().first_append;
  const std::int64_t age_ms_max = std::min(config().segment_ms, config().max_compaction_lag_ms);
  if (first_append != kNoTimestamp && now - first_append >= age_ms_max) roll();
}

void Log::checkpoint() {
  if (!context_.is_writable() || log_end() == Offset(0)) return;
  const std::uint64_t bytes = segments_.active().bytes;
  if (std::exchange(checkpointed_bytes_, bytes) != bytes) seal_active();  // appends may follow
  producers_.take_snapshot(writes_);
}

void Log::save_and_shrink_index() {
  if (!context_.is_writable()) return;
  for (const LogSegment& segment : std::span(segments_.begin(), segments_.end() - 1)) {
    if (!segment.saved) writes_.save_indexes(segment, SealSegmentOp::Waiter::kIndexCache);
  }
  const LogSegment& active = segments_.active();
  if (active.saved_bytes == active.bytes || active.index->offsets().size() <= kTailEntries) return;
  seal_active(SealSegmentOp::Waiter::kIndexCache);
  shrinks_index_when_saved_ = true;
}

void Log::maybe_checkpoint() {
  const std::uint64_t bytes = segments_.active().bytes;
  if (bytes - std::min(bytes, checkpointed_bytes_) >= std::max(kCheckpointBytes, bytes / 16))
    checkpoint();
}

void Log::flush() {
  writes_.add(FlushOp{ref(), log_end()});
}

void Log::close() {
  checkpoint();
  flush();
}

// --- The writer ---

std::vector<WriteOp> Log::take_ops() {
  std::vector<WriteOp> ops;
  move_ops_to(ops);
  return ops;
}

void Log::move_ops_to(std::vector<WriteOp>& ops) {
  if (!writes_.empty() && high_watermark_ != sent_high_watermark_) {
    writes_.add(NoteHighWatermarkOp{ref(), high_watermark_});
    sent_high_watermark_ = high_watermark_;
  }
  writes_.move_to(ops);
}

void Log::on_written(const LogWritten& event) {
  if (event.log != ref()) return;
  written_end_ = std::max(written_end_, event.end_offset);
  segments_.on_written(written_end_);
  producers_.on_written(written_end_);
}

void Log::on_durable(const LogDurable& event) {
  if (event.log != ref()) return;
  durable_end_ = std::max(durable_end_, std::min(event.end_offset, written_end_));
  durable_log_start_ = std::max(durable_log_start_, std::min(event.log_start, log_start()));
}

void Log::on_truncated(const LogTruncated& event) {
  if (event.log != ref()) return;
  context_.is_truncating = false;  // the truncation's commit round has reported the durable end
  if (has_unsaved_epochs_) write_epochs();
  if (log_start() == log_end() && lowest_fetch_offset() < log_start())
    producers_.take_snapshot(writes_);
}

void Log::on_saved(const SegmentSaved& event) {
  const bool is_active = event.base_offset == segments_.active().files->base_offset;
  if (is_active && truncating()) return;  // the truncation is about to remove these files
  segments_.on_saved(event.base_offset, event.size);
  if (is_active && std::exchange(shrinks_index_when_saved_, false)) segments_.shrink_active_index();
}

void Log::on_write_failed(const LogWriteFailed& event) {
  if (event.log != ref()) return;
  CHECK_MSG(!truncating(), "a write failed, but none was in progress: " + describe());
  CHECK_MSG(event.good_end == written_end_,
            "a failed write did not start at the written end of the log");
  writes_.on_write_failed();
  segments_.undo_unwritten(written_end_);
  newest_batch_ = {};
  checkpointed_bytes_ = segments_.active().saved_bytes;
  producers_.undo_unwritten(written_end_);
  epochs_.truncate_from_end(written_end_ + 1);  // the leader's epoch stays, even without records
  // The writer may have dropped these operations with the old generation. The flush makes it report
  // the durable end again in the new one.
  if (segments_.active().bytes == 0)
    writes_.add(CreateSegmentOp{ref(), segments_.active().files, config().preallocate_bytes});
  write_epochs();
  if (compactor_.state() != CompactionState()) compactor_.write_state();
  flush();
  if (refusal() && refusal()->code == ErrorCode::kStorageError) return;
  context_.refusal =
      Error{ErrorCode::kNoSpace,
            fmt::format("no space left for {}; appends are refused until space returns ({})",
                        directory(), event.error.message)};
}

void Log::resume() {
  if (refusal() && refusal()->code == ErrorCode::kNoSpace) context_.refusal.reset();
}

void Log::on_fenced(const Error& error) {
  context_.refusal = Error{ErrorCode::kStorageError,
                           "the log directory failed and is out of use: " + error.message};
}

void Log::check_invariants() const {
  CHECK_MSG(
      log_start() <= durable_end_ && durable_end_ <= written_end_ && written_end_ <= log_end(),
      describe());
  CHECK_MSG(segments_.has_unwritten() == (written_end_ < log_end()), describe());
  segments_.check_invariants();
}

std::string Log::describe() const {
  std::string text =
      fmt::format("log {} start={} durable={} written={} end={} epoch={} producers={}", directory(),
                  log_start().value(), durable_end_.value(), written_end_.value(),
                  log_end().value(), epochs_.latest().value(), producers().producers().size());
  if (corruption()) text += fmt::format(" damaged-from={}", corruption()->first_offset.value());
  if (refusal()) text += " refusing=" + std::string(name_of(refusal()->code));
  return text + segments_.describe();
}

}  // namespace millrace::storage
