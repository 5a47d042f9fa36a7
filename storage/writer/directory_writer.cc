#include "storage/writer/directory_writer.h"

#include <algorithm>
#include <array>

#include "storage/segment/sum.h"
#include "storage/whole_file.h"

namespace millrace::storage {

namespace {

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
      deleted_files_(files, std::move(unlink_later)) {}

DirectoryWriter::~DirectoryWriter() = default;

void DirectoryWriter::add_log(const OpenLog& log) {
  LogState state;
  state.directory = log.directory;
  state.written_end = state.durable_end = log.durable_end;
  state.log_start = log.log_start;
  state.checkpointed_end = log.durable_end;
  state.high_watermark = state.stored_high_watermark = log.high_watermark;
  logs_[log.id] = std::move(state);
  // The same partition was here before, and the file may still have what was committed then.
  if (gone_.contains(log.id)) check(write_high_watermarks());
}

void DirectoryWriter::remove_log(const TopicPartitionId& id) {
  const auto found = logs_.find(id);
  if (found == logs_.end()) return;
  forget_deferred(found->second.directory);
  waiting_.erase(id);
  gone_.insert(id);
  std::erase_if(deletions_, [&](const DeleteSegmentsOp& op) { return op.log.id == id; });
  std::erase_if(replacements_, [&](const ReplaceSegmentsOp& op) { return op.log.id == id; });
  std::erase_if(truncations_, [&](const TruncateOp& op) { return op.log.id == id; });
  std::erase_if(restarts_, [&](const Restart& restart) { return restart.record.id == id; });
  logs_.erase(found);
}

bool DirectoryWriter::note_removed(const TopicPartitionId& id) {
  CHECK(quiet());
  if (fenced_) return true;
  JournalRecord record;
  record.restarts.push_back({.id = id, .offset = Offset(0), .number = kReplicaRemoved});
  if (!journal_.has_room(journal_bytes(record))) {
    journal_full_ = true;
    return false;
  }
  const auto recorded = journal_.append(record);
  if (!recorded && recorded.error().code == ErrorCode::kNoSpace) {
    journal_full_ = true;  // a checkpoint comes before the next try
    return false;
  }
  check(recorded);
  return true;
}

void DirectoryWriter::forget_deferred(const std::string& directory) {
  std::erase_if(deferred_,
                [&](const auto& file) { return file.first.starts_with(directory + "/"); });
}

void DirectoryWriter::submit(WriteOp op) {
  if (fenced_) return;
  const LogRef ref = std::visit([](const auto& each) { return each.log; }, op);
  const auto found = logs_.find(ref.id);
  // The log is gone, or this was queued behind a write that failed.
  if (found == logs_.end()) return;
  const bool dropped = ref.generation < found->second.generation_min;
  if (dropped && !survives_failure(op)) return;
  if (!dropped) found->second.ref = ref;
  std::visit([&](auto& each) { execute(found->second, each); }, op);
}

DirectoryWriter::SegmentState* DirectoryWriter::segment(
    LogState& log, const std::shared_ptr<SegmentFiles>& files) {
  SegmentState& state = log.segments[files->base_offset];
  state.files = files;
  if (!files->log) {
    auto opened = files_.open(files->path(".log"), OpenMode::kReadWrite);
    if (!opened) {
      fence(opened.error());
      return nullptr;
    }
    files->log = std::move(*opened);
  }
  return &state;
}

void DirectoryWriter::execute(LogState& log, CreateSegmentOp& op) {
  auto opened = files_.open(op.segment->path(".log"), OpenMode::kCreateReadWrite);
  if (!opened) return fence(opened.error());
  op.segment->log = std::move(*opened);
  log.segments[op.segment->base_offset].files = op.segment;
  log.new_files = log.directory_unsynced = true;
  // A reservation that does not fit is no reason to fail: the write itself will say so.
  if (op.preallocate_bytes > 0)
    (void)op.segment->log->allocate(0, op.preallocate_bytes, true).has_value();
}

void DirectoryWriter::execute(LogState& log, AppendOp& op) {
  SegmentState* state = segment(log, op.segment);
  if (state == nullptr) return;
  std::vector<ByteView> pieces;
  pieces.reserve(op.bytes.pieces().size());
  for (const auto& piece : op.bytes.pieces()) pieces.push_back(piece.view());
  if (const auto written = op.segment->log->write_at(op.position, pieces); !written) {
    return write_failed(log, op, written.error());
  }
  counters_.bytes_written += op.bytes.size();
  state->unsynced = true;
  state->written_to = op.position + op.bytes.size();
  maybe_start_write_back(op.log.id, *state);
  state->unsaved_sums.insert(state->unsaved_sums.end(), op.sums.begin(), op.sums.end());
  log.written_end = op.end_offset;
  if (!events_.empty() && std::holds_alternative<LogWritten>(events_.back()) &&
      std::get<LogWritten>(events_.back()).log == op.log) {
    std::get<LogWritten>(events_.back()).end_offset = op.end_offset;
  } else {
    events_.push_back(LogWritten{op.log, op.end_offset});
  }
  if (op.durability == Durability::kMemory) {
    log.written_unasked = true;
    return;
  }
  // After a switch from memory a round has to bring along what was never asked to be durable.
  log.flushing = log.flushing || log.written_unasked;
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

void DirectoryWriter::maybe_start_write_back(const TopicPartitionId& id, SegmentState& segment) {
  const std::uint64_t shift = write_back_shift(id);
  const auto pieces_to = [&](std::uint64_t end) { return (end + shift) / kWriteBackBytes; };
  if (pieces_to(segment.written_to) == pieces_to(segment.write_back_to)) return;
  segment.files->log->start_write_back(segment.write_back_to,
                                       segment.written_to - segment.write_back_to);
  segment.write_back_to = segment.written_to;
}

void DirectoryWriter::write_failed(LogState& log, const AppendOp& op, const Error& error) {
  if (error.code != ErrorCode::kNoSpace) return fence(error);
  // Whatever part of it was written goes again; cutting needs no space.
  if (!check(op.segment->log->truncate(op.position))) return;
  log.generation_min = op.log.generation + 1;
  events_.push_back(LogWriteFailed{op.log, error, log.written_end});
}

void DirectoryWriter::execute(LogState& log, SealSegmentOp& op) {
  SegmentState* state = segment(log, op.segment);
  if (state == nullptr) return;
  deferred_[op.segment->path(".index")] = std::move(op.offset_index);
  deferred_[op.segment->path(".timeindex")] = std::move(op.time_index);
  state->unsynced = true;
  state->sealed_at = op.size;
  checkpoint_awaited_ = checkpoint_awaited_ || op.is_awaited;
}

void DirectoryWriter::execute(LogState&, ReplaceFileOp& op) {
  deferred_[op.path] = std::move(op.content);
  events_.push_back(FileReplaced{op.log, op.path});
}

/// Removes a file that may exist, or may wait to be written.
Status DirectoryWriter::discard(const std::string& path) {
  deferred_.erase(path);
  return deleted_files_.remove(path);
}

void DirectoryWriter::execute(LogState& log, DeleteSegmentsOp& op) {
  if (log.restarting) return;  // nothing is left to delete, and the log may begin lower
  if (const auto snapshot = deferred_.find(op.urgent_snapshot); snapshot != deferred_.end()) {
    const Status written = replace_whole_file(files_, snapshot->first, snapshot->second);
    // On a full disk the deletion goes on, as it frees space, and a checkpoint writes the snapshot.
    if (!written && written.error().code != ErrorCode::kNoSpace) return fence(written.error());
    // A running checkpoint may still write an older snapshot of the same name over this one.
    if (written && !checkpoint_out_) deferred_.erase(snapshot);
  }
  log.log_start = std::max(log.log_start, op.log_start);
  log.pending.starts.push_back({op.log.id, log.log_start});
  want_round(op.log.id, log, log.ref);  // not the operation's, which may be of an older generation
  log.deletions.push_back(std::move(op));
}

void DirectoryWriter::execute(LogState& log, FlushOp& op) {
  if (log.restarting) return;  // nothing is left to sync
  log.flushing = true;
  want_round(op.log.id, log, op.log);
}

void DirectoryWriter::execute(LogState& log, NoteHighWatermarkOp& op) {
  log.high_watermark = op.high_watermark;
}

void DirectoryWriter::execute(LogState& log, ReplaceSegmentsOp& op) {
  const Offset base = op.segment ? op.segment->base_offset : Offset(0);
  const Offset end = op.segment ? op.end : base;
  log.pending.compactions.push_back({op.log.id, base, end, op.number, op.marks});
  want_round(op.log.id, log, log.ref);
  if (op.segment) log.replacements.push_back(std::move(op));
}

void DirectoryWriter::want_round(const TopicPartitionId& id, LogState& log, const LogRef& ref) {
  log.ref = ref;
  waiting_.insert(id);
}

bool DirectoryWriter::idle() const {
  return waiting_.empty() && !round_out_ && !checkpoint_out_;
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
