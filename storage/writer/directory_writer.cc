#include "storage/writer/directory_writer.h"

#include <algorithm>

#include "storage/writer/log_restart.h"
#include "storage/writer/space_reserve.h"

namespace millrace::storage {

namespace {

/// A checkpoint begins when the journal file in use is this full and the other one is not free yet:
/// soon after the turn, so that the rounds have nearly a whole file to go on with meanwhile.
constexpr double kCheckpointFill = 0.05;
/// ... or when so many small files wait for one.
constexpr std::size_t kDeferredFilesMax = 8192;
/// From this fill on, a checkpoint runs at full speed, and does not wait for a backlog of
/// truncations and restarts.
constexpr double kUrgentCheckpointFill = 0.5;

/// Where in its file a partition's pieces of write-back end, from 0 to below kWriteBackBytes:
/// evenly apart for the partitions of one topic.
std::uint64_t write_back_shift(const TopicPartitionId& id) {
  constexpr std::uint32_t kSpread = 0x9E3779B9;  // 2^32 by the golden ratio
  const auto topic = load_be<std::uint32_t>(id.topic_id.uuid().bytes().data());
  const std::uint32_t turn = topic + static_cast<std::uint32_t>(id.partition.value()) * kSpread;
  return kWriteBackBytes * turn >> 32;
}

}  // namespace

DirectoryWriter::DirectoryWriter(FileSystem& files, std::string directory, Journal journal,
                                 DeletedFiles::UnlinkLater unlink_later)
    : files_(files),
      directory_(std::move(directory)),
      journal_(std::move(journal)),
      offset_checkpoints_(directory_, logs_),
      file_changes_(files, logs_, deferred_, offset_checkpoints_, std::move(unlink_later)) {}

DirectoryWriter::~DirectoryWriter() = default;

void DirectoryWriter::add_log(const OpenLog& log) {
  has_later_operations_ = true;
  WriterLog state;
  state.directory = log.directory;
  state.written_end = state.durable_end = log.durable_end;
  state.log_start = log.log_start;
  state.checkpointed_end = log.durable_end;
  state.high_watermark = state.stored_high_watermark = log.high_watermark;
  logs_.add(log.id, std::move(state));
}

void DirectoryWriter::remove_log(const TopicPartitionId& id) {
  CHECK(quiet());
  has_later_operations_ = true;
  unrecorded_removals_.push_back(id);
  const WriterLog* const log = logs_.find(id);
  if (log == nullptr) return;
  extract_directory(deferred_, log->directory);
  waiting_.erase(id);
  offset_checkpoints_.on_log_removed(id, *log);
  file_changes_.on_log_removed(id);
  logs_.take(id);
}

std::vector<TopicPartitionId> DirectoryWriter::take_removed_logs() {
  if (fenced_ && !is_round_running_) {
    std::ranges::copy(unrecorded_removals_, std::back_inserter(recorded_removals_));
    unrecorded_removals_.clear();
  }
  return std::exchange(recorded_removals_, {});
}

void DirectoryWriter::submit(WriteOp op) {
  if (fenced_) return;
  has_later_operations_ = true;
  const LogRef ref = std::visit([](const auto& each) { return each.log; }, op);
  WriterLog* const log = logs_.find(ref.id);
  if (log == nullptr) {
    const auto changing = changing_.find(ref.id);
    if (changing != changing_.end()) changing->second.later_ops.push_back(std::move(op));
    return;
  }
  // The operation may have been queued behind a write that failed.
  const bool dropped = ref.generation < log->generation_min;
  if (dropped && !survives_failure(op)) return;
  if (!dropped) log->ref = ref;
  std::visit([&](auto& each) { execute(*log, each); }, op);
}

void DirectoryWriter::execute(WriterLog& log, CreateSegmentOp& op) {
  auto opened = files_.open(op.segment->path(".log"), OpenMode::kCreateReadWrite);
  if (!opened) return fence(opened.error());
  op.segment->log = std::move(*opened);
  log.segments[op.segment->base_offset].files = op.segment;
  log.new_files = log.directory_unsynced = true;
  // A reservation that does not fit is no reason to fail: the write itself will say so.
  if (op.preallocate_bytes > 0)
    (void)op.segment->log->allocate(0, op.preallocate_bytes, true).has_value();
}

void DirectoryWriter::execute(WriterLog& log, AppendOp& op) {
  const auto opened = log.open_segment(files_, op.segment);
  if (!opened) return fence(opened.error());
  WriterSegment* const state = *opened;
  state->unsynced = true;  // also for the truncation after a failed write
  if (const auto written = op.segment->log->write_at(op.position, op.bytes.views()); !written) {
    return write_failed(log, op, written.error());
  }
  counters_.bytes_written += op.bytes.size();
  state->written_to = op.position + op.bytes.size();
  maybe_start_write_back(op.log.id, *state);
  state->unsaved_sums.insert(state->unsaved_sums.end(), op.sums.begin(), op.sums.end());
  log.written_end = op.end_offset;
  if (!events_.empty() && std::holds_alternative<LogWritten>(events_.back()) &&
      std::get<LogWritten>(events_.back()).log == op.log) {
    events_.back() = LogWritten{op.log, op.end_offset};
  } else {
    events_.push_back(LogWritten{op.log, op.end_offset, op.is_write_awaited});
  }
  if (op.durability == Durability::kMemory) {
    log.has_memory_writes = true;
    return;
  }
  // After a switch from Durability::kMemory, the round has to sync the earlier writes too.
  log.flushing = log.flushing || log.has_memory_writes;
  const TopicPartitionId id = op.log.id;
  const Offset base = op.segment->base_offset;
  if (log.pending.sums.empty() || log.pending.sums.back().segment_base != base)
    log.pending.sums.push_back({id, base, {}});
  auto& sums = log.pending.sums.back().entries;
  sums.insert(sums.end(), op.sums.begin(), op.sums.end());
  log.pending_bytes += op.bytes.size();
  if (log.dirty.empty() || log.dirty.back() != base) log.dirty.push_back(base);
  if (log.pending_bytes <= kJournalBytesPerFileMax) {
    log.pending.extents.push_back({id, base, op.position, op.end_offset, std::move(op.bytes)});
  } else {
    log.pending.extents.clear();  // the round will sync the segment, so the memory can go now
  }
  want_round(id, log, op.log);
}

void DirectoryWriter::maybe_start_write_back(const TopicPartitionId& id, WriterSegment& segment) {
  const std::uint64_t shift = write_back_shift(id);
  const auto pieces_to = [&](std::uint64_t end) { return (end + shift) / kWriteBackBytes; };
  if (pieces_to(segment.written_to) == pieces_to(segment.write_back_to)) return;
  segment.files->log->start_write_back(segment.write_back_to,
                                       segment.written_to - segment.write_back_to);
  segment.write_back_to = segment.written_to;
}

void DirectoryWriter::write_failed(WriterLog& log, const AppendOp& op, const Error& error) {
  if (error.code != ErrorCode::kNoSpace) return fence(error);
  // A partial write is removed; truncating needs no space.
  if (!check(op.segment->log->truncate(op.position))) return;
  log.has_memory_writes = true;  // so that the flush that follows syncs the truncation
  log.generation_min = op.log.generation + 1;
  events_.push_back(LogWriteFailed{op.log, error, log.written_end});
}

void DirectoryWriter::execute(WriterLog& log, SealSegmentOp& op) {
  const auto opened = log.open_segment(files_, op.segment);
  if (!opened) return fence(opened.error());
  WriterSegment* const state = *opened;
  deferred_[op.segment->path(".index")] = {std::move(op.offset_index), op.is_tail};
  deferred_[op.segment->path(".timeindex")] = {std::move(op.time_index), op.is_tail};
  state->sealed_at = op.size;
  unindexed_bytes_ += op.unindexed_bytes;
  checkpoint_awaited_ = checkpoint_awaited_ || op.waiter != SealSegmentOp::Waiter::kNone;
  // A compaction will return the space that the checkpoint borrows.
  may_borrow_space_ = may_borrow_space_ || op.waiter == SealSegmentOp::Waiter::kCompaction;
}

void DirectoryWriter::execute(WriterLog&, ReplaceFileOp& op) {
  deferred_[op.path] = {std::move(op.content)};
  events_.push_back(FileReplaced{op.log, op.path});
}

void DirectoryWriter::execute(WriterLog& log, DeleteSegmentsOp& op) {
  if (log.restarting) return;  // nothing is left to delete, and the log may begin lower
  if (!op.urgent_snapshot.empty()) log.urgent_snapshot = op.urgent_snapshot;
  log.log_start = std::max(log.log_start, op.log_start);
  log.pending.starts.push_back({op.log.id, log.log_start});
  want_round(op.log.id, log, log.ref);  // not the operation's, which may be of an older generation
  log.deletions.push_back(std::move(op));
}

void DirectoryWriter::execute(WriterLog& log, FlushOp& op) {
  if (log.restarting) return;            // nothing is left to sync
  log.flushing = log.has_memory_writes;  // rounds make the other appends durable anyway
  want_round(op.log.id, log, op.log);
}

void DirectoryWriter::execute(WriterLog& log, NoteHighWatermarkOp& op) {
  log.high_watermark = op.high_watermark;
}

void DirectoryWriter::execute(WriterLog& log, ReplaceSegmentsOp& op) {
  const Offset base = op.segment ? op.segment->base_offset : Offset(0);
  const Offset end = op.segment ? op.end : base;
  log.pending.compactions.push_back({op.log.id, base, end, op.number, op.marks});
  want_round(op.log.id, log, log.ref);
  if (op.segment) log.replacements.push_back(std::move(op));
}

void DirectoryWriter::execute(WriterLog& log, TruncateOp& op) {
  want_round(op.log.id, log, op.log);
  log.queue_truncation(std::move(op));
}

void DirectoryWriter::execute(WriterLog& log, RestartOp& op) {
  const auto done = restarts_done(files_, log.directory);
  if (!done) return fence(done.error());
  want_round(op.log.id, log, op.log);
  log.queue_restart(std::move(op), *done);
}

/// A log that has more segments to delete requests another round, after which deletion continues.
void DirectoryWriter::delete_files() {
  if (!quiet() || fenced_ || !check(file_changes_.apply_deletions())) return;
  for (const DeleteSegmentsOp& op : file_changes_.deletions()) waiting_.insert(op.log.id);
  if (must_refill_reserve_) must_refill_reserve_ = !refill_reserve(files_, directory_);
}

std::unique_ptr<FileChangeBatch> DirectoryWriter::start_file_changes() {
  if (!quiet() || fenced_ || !file_changes_.is_batch_due()) return nullptr;
  has_later_operations_ = true;
  auto batch = file_changes_.start_batch();
  for (const FileChangeBatch::Part& part : batch->parts())
    changing_[part.id].wants_round = waiting_.erase(part.id) > 0;
  return batch;
}

void DirectoryWriter::finish_file_changes(std::unique_ptr<FileChangeBatch> batch) {
  std::vector<WriterEvent> events;
  if (check(file_changes_.finish_batch(*batch, events)) && !fenced_)
    std::ranges::move(events, std::back_inserter(events_));
  for (auto& [id, changing] : std::exchange(changing_, {})) {
    if (changing.wants_round) waiting_.insert(id);
    for (WriteOp& op : changing.later_ops) submit(std::move(op));
  }
  delete_files();
}

bool DirectoryWriter::wants_checkpoint() const {
  if (is_checkpoint_running_ || fenced_) return false;
  const bool low = journal_.fill() > kCheckpointFill && !journal_.other_is_free();
  const bool much = counters_.bytes_written - bytes_checkpointed_ >=
                    std::max(kCheckpointEveryBytes, journal_.bytes());
  if (journal_full_ || file_changes_.lacks_space()) return true;
  if (low && journal_.fill() > kUrgentCheckpointFill) return true;
  // A flush would have to wait for the checkpoint.
  const auto is_flushing = [&](const TopicPartitionId& id) { return logs_.at(id).flushing; };
  return (checkpoint_awaited_ || low || much || deferred_.size() > kDeferredFilesMax) &&
         !has_shrinking_backlog() && std::ranges::none_of(waiting_, is_flushing);
}

bool DirectoryWriter::is_checkpoint_urgent() const {
  if (journal_full_ || (journal_.fill() > kUrgentCheckpointFill && !journal_.other_is_free()))
    return true;
  if (checkpoint_awaited_ || file_changes_.log_count() > 0 || !file_changes_.deletions().empty())
    return true;
  return std::ranges::any_of(waiting_, [&](const TopicPartitionId& id) {
    const WriterLog& log = logs_.at(id);
    return log.flushing || log.is_shrinking();
  });
}

bool DirectoryWriter::has_shrinking_backlog() const {
  const auto count = std::ranges::count_if(
      waiting_, [&](const TopicPartitionId& id) { return logs_.at(id).is_shrinking(); });
  return std::cmp_greater(count, kShrinkingLogsMax);
}

std::unique_ptr<Checkpoint> DirectoryWriter::start_checkpoint() {
  if (is_checkpoint_running_ || !changing_.empty() || fenced_) return nullptr;
  is_checkpoint_running_ = true;
  bytes_checkpointed_ = counters_.bytes_written;
  unindexed_bytes_in_checkpoint_ = unindexed_bytes_;
  releasable_filling_ =
      file_changes_.needs_journal() ? std::nullopt : std::optional(journal_.filling());
  has_later_operations_ = is_round_running_ || has_unrecorded_operations();
  has_released_journal_ = checkpoint_awaited_ = false;
  const bool may_borrow = std::exchange(may_borrow_space_, false);
  DeferredFiles taken = std::exchange(deferred_, {});
  // A deletion may need a snapshot on disk before the checkpoint has written it.
  for (const auto& [path, file] : taken) {
    if (path.ends_with(".snapshot"))
      deferred_[path] = {.content = file.content, .is_in_checkpoint = true};
  }
  return std::make_unique<Checkpoint>(files_, logs_, std::move(taken),
                                      offset_checkpoints_.for_checkpoint(),
                                      may_borrow ? directory_ : "");
}

void DirectoryWriter::finish_checkpoint(std::unique_ptr<Checkpoint> checkpoint) {
  is_checkpoint_running_ = false;
  ++counters_.checkpoints;
  std::erase_if(deferred_, [](const auto& each) { return each.second.is_in_checkpoint; });
  complete_checkpoint(*checkpoint);
  file_changes_.allow_retry();
  delete_files();
}

/// After a lack of space the journal keeps its records, and the next checkpoint tries again.
void DirectoryWriter::complete_checkpoint(Checkpoint& checkpoint) {
  if (const Status& status = checkpoint.status(); !status) {
    if (status.error().code != ErrorCode::kNoSpace) return fence(status.error());
    return checkpoint.restore(logs_, deferred_);
  }
  checkpoint.complete(logs_, events_);
  unindexed_bytes_ -= unindexed_bytes_in_checkpoint_;
  const Status& written = checkpoint.offsets_status();
  if (!written && written.error().code == ErrorCode::kNoSpace) return;
  if (!check(written)) return;
  offset_checkpoints_.on_written(checkpoint.offsets());
  if (!releasable_filling_) return;
  journal_.release_before(*releasable_filling_);
  has_released_journal_ = true;
  journal_full_ = false;
}

void DirectoryWriter::want_round(const TopicPartitionId& id, WriterLog& log, const LogRef& ref) {
  log.ref = ref;
  waiting_.insert(id);
}

bool DirectoryWriter::idle() const {
  return quiet() && waiting_.empty() && unrecorded_removals_.empty() &&
         !file_changes_.is_batch_due();
}

void DirectoryWriter::fence(const Error& error) {
  if (fenced_) return;
  fenced_ =
      Error{error.code, "the log directory " + directory_ + " is out of use: " + error.message};
  events_.push_back(DirectoryFenced{*fenced_});
}

bool DirectoryWriter::check(const Status& status) {
  if (!status) fence(status.error());
  return status.has_value();
}

}  // namespace millrace::storage
