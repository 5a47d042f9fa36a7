#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "proto/kafka/records/validate.h"
#include "storage/log/log_compactor.h"
#include "storage/log/log_producers.h"
#include "storage/log/log_state.h"
#include "storage/log/recent_batches.h"
#include "storage/log/replicated_run.h"
#include "storage/log/truncation.h"
#include "storage/log/write_queue.h"
#include "storage/segment/segment_list.h"

namespace millrace::storage {

struct AppendResult {
  Offset first_offset;
  Offset last_offset;
  TimestampMs append_time = kNoTimestamp;  // with log append time, else -1
  bool duplicate = false;                  // already stored before, at these offsets
};

/// The log of one partition. It keeps the offsets and the leader epochs, and coordinates the
/// changes that affect several of its parts: SegmentList, LogProducers and LogCompactor.
///
/// Owned by one loop. It never blocks and does no I/O: take_ops() returns the work for the
/// directory's writer, whose events come back through the on_ functions.
///
/// Invariants:
///  1. log_start <= durable_end <= written_end <= log_end.
///  2. Epochs and offsets of batches never decrease.
/// Survives a crash: everything below durable_end, and a prefix of the rest.
class Log {
 public:
  Log(LogState state, LogConfig config);
  Log(const Log&) = delete;  // the parts refer to each other
  Log& operator=(const Log&) = delete;

  [[nodiscard]] const TopicPartitionId& id() const { return writes_.ref().id; }
  [[nodiscard]] const std::string& directory() const { return context_.directory; }
  [[nodiscard]] const LogConfig& config() const { return context_.config; }
  /// Takes effect from the next append or retention on.
  void set_config(const LogConfig& config);
  [[nodiscard]] const SegmentList& segments() const { return segments_; }
  [[nodiscard]] const LeaderEpochCache& epochs() const { return epochs_; }
  [[nodiscard]] const ProducerState& producers() const { return producers_.state(); }
  [[nodiscard]] const LogCompactor& compactor() const { return compactor_; }
  [[nodiscard]] LogCompactor& compactor() { return compactor_; }

  // --- Offsets ---

  /// The first offset on disk. A tiered partition has older records in its bucket.
  [[nodiscard]] Offset log_start() const { return context_.log_start; }
  /// The log start that survives a power cut.
  [[nodiscard]] Offset durable_log_start() const { return durable_log_start_; }
  /// The log start, or below it the first offset from which only transaction markers and aborted
  /// records were deleted. A consumer that fetches there has missed nothing.
  [[nodiscard]] Offset lowest_fetch_offset() const {
    return producers().markers().skip_backward(log_start());
  }
  [[nodiscard]] Offset log_end() const { return segments_.active().end_offset; }
  /// The end of what is in the page cache, and so can be read.
  [[nodiscard]] Offset written_end() const { return written_end_; }
  /// The end of what survives a power cut.
  [[nodiscard]] Offset durable_end() const { return durable_end_; }
  /// The durable end, including acknowledged records that are corrupt. The writer records it, so
  /// that the next start finds the corruption too.
  [[nodiscard]] Offset acked_end() const;
  /// Below it every transaction has a committed marker; within [log_start, high_watermark].
  [[nodiscard]] Offset last_stable_offset(Offset high_watermark) const {
    return producers_.last_stable_offset(high_watermark);
  }
  /// See LogState::high_watermark.
  [[nodiscard]] Offset checkpointed_high_watermark() const { return recovered_high_watermark_; }
  /// The writer gets the value with the log's next operation, and saves it for the next start.
  void note_high_watermark(Offset high_watermark);

  // --- Appends ---

  /// Assigns offsets and the leader's epoch to the batch, and `append_time` if that is set.
  /// Requires: the batch fits into a segment.
  ///
  /// Errors, with nothing stored: kInvalidProducerEpoch, kOutOfOrderSequence, kInvalidTxnState,
  /// kFencedLeaderEpoch, and those of check_writable().
  Result<AppendResult> append(kafka::ValidatedBatch batch, LeaderEpoch epoch,
                              std::optional<TimestampMs> append_time, TimestampMs now);
  /// Appends the leader's batches unchanged, without checking their sequences. Offsets may have
  /// gaps. An epoch of start_epoch() that got no records does not fence older ones. Returns the new
  /// log end.
  ///
  /// Errors, with nothing stored: kCorruptMessage, kUnsupportedForMessageFormat, kOffsetOutOfRange
  /// (offsets decrease, or begin below log_end), kFencedLeaderEpoch (epochs decrease), kUnsupported
  /// (a gap beyond kOffsetGapMax), and those of check_writable().
  Result<Offset> append_replicated(const SharedBytes& run, TimestampMs now);
  /// Records that `epoch` begins at log_end. A leader calls it before its first append.
  void start_epoch(LeaderEpoch epoch);
  /// Errors: kNoSpace until resume(); kStorageError if the log is corrupt, fenced or truncating.
  [[nodiscard]] Status check_writable() const;
  /// Set while the disk is full or the directory is fenced.
  [[nodiscard]] const std::optional<Error>& refusal() const { return context_.refusal; }
  /// Allows appends again after on_write_failed(); a fenced log stays fenced.
  void resume();
  /// Later appends copy their batches into `recent`, which outlives the log, while `is_filling` is
  /// set. Requires: `recent` is always the same.
  void use_recent_batches(RecentBatches& recent, bool is_filling) {
    recent_ = &recent;
    fills_recent_ = is_filling;
  }
  /// Counted since the log was opened.
  [[nodiscard]] std::uint64_t appended_bytes() const { return appended_bytes_; }

  // --- Reads ---

  /// Plans a read of the written batches in [from, limit): at most `max_bytes`, but at least one
  /// batch. Returns nullopt if there is none. Errors: kOffsetOutOfRange outside [log_start,
  /// log_end], kStorageError at or above corruption.
  Result<std::optional<ReadPlan>> plan_read(Offset from, Offset limit, std::size_t max_bytes);
  /// Like read_cached(), but takes the batches from the RecentBatches if that has them. Requires:
  /// the log has not changed since it made the plan.
  Result<ReadResult> read_from_memory(const ReadPlan& plan, ReadMemory& memory) const;
  /// Returns plans for find_by_time() to try in order, until one finds a record.
  [[nodiscard]] std::vector<ReadPlan> plan_find_by_time(TimestampMs timestamp, Offset limit);
  /// Whether the plan's records were truncated, deleted or compacted. If so, the caller ignores the
  /// read's result, even an error, and plans again.
  [[nodiscard]] bool outdated(const ReadPlan& plan) const;
  /// The largest timestamp, and the last offset of its batch; kNoOffset if the log is empty.
  [[nodiscard]] FoundRecord max_timestamp() const;
  /// Keeps an index that a read has loaded.
  void install(const ReadPlan& plan, std::shared_ptr<SegmentIndex> index) {
    segments_.install_index(plan, std::move(index));
  }
  /// To be called once a second.
  void age_indexes() { segments_.age_indexes(); }
  void release_index(Offset segment_base) { segments_.release_index(segment_base); }
  /// Drops the entries of the active segment's index that are in its files.
  void shrink_index() { segments_.shrink_active_index(); }
  /// Has all indexes saved at once, and then does the same.
  void save_and_shrink_index();

  // --- Removal of records ---

  /// Moves the log start up to `offset`, but not beyond the written end. Requires: offset <=
  /// log_end; for a higher one, use restart_at().
  void delete_records(Offset offset);
  /// Deletes the records below retention_start(). Returns whether there were any.
  bool apply_retention(TimestampMs now, Offset high_watermark, Offset read_end = Offset(INT64_MAX));
  /// Ends the pass, and removes the segments that fell below the log start meanwhile. `end`: all
  /// segments below it have been replaced; kNoOffset if the pass is incomplete.
  void end_compaction(std::uint64_t pass, Offset end, TimestampMs now);

  /// Returns a plan for locate_truncation(), which finds the end of the last batch that lies wholly
  /// below `end`. With end == log_end, only an epoch without records is removed. Requires:
  /// log_start <= end <= log_end == written_end, and no corruption below `end`.
  [[nodiscard]] TruncationPlan plan_truncate(Offset end, TimestampMs now);
  /// Removes everything from the point on, corruption too. Returns false, and changes nothing, if
  /// the plan is outdated. If nothing above the log start remains, the log restarts there.
  ///
  /// Log end, epochs and producers change at once. Until on_truncated(), appends are refused and a
  /// power cut leaves the log either whole or truncated.
  [[nodiscard]] bool truncate(const TruncationPoint& point);
  /// Makes the log empty at any `offset`, without epochs or producers. Corrupt files and the later
  /// ones are kept aside (docs/formats/segment.md). Until on_truncated(), appends are refused and a
  /// power cut leaves either the old log or the new one. `markers_before`: how many offsets
  /// directly below `offset` held no record.
  void restart_at(Offset offset, std::int64_t markers_before = 0);
  /// The same, but the log knows these producers. A power cut may leave the new log without them.
  void restart_with(Offset offset, const ProducerSnapshot& producers, TimestampMs now);
  /// Whether the log is empty, and does not know the producers before its start.
  [[nodiscard]] bool lacks_producers() const {
    return log_start() == log_end() &&
           !std::ranges::binary_search(producers_.snapshots(), log_start());
  }
  /// Whether a truncation or restart is not durable yet.
  [[nodiscard]] bool truncating() const { return context_.is_truncating; }

  // --- Corruption ---

  [[nodiscard]] const std::optional<LogCorruption>& corruption() const {
    return context_.corruption;
  }
  /// The log counts as corrupt from the segment of `offset` on, as if recovery had found that.
  /// Requires: log_start <= offset < log_end, and no corruption yet.
  void mark_corrupt(Offset offset, const std::string& what);
  [[nodiscard]] const ScrubProgress& scrub_progress() const { return scrub_; }
  /// Saved with a later checkpoint, unless the log is empty.
  void note_scrub(const ScrubProgress& progress);

  // --- Maintenance ---

  /// Starts a new segment and writes a producer snapshot, unless the active segment is empty.
  void roll();
  /// Rolls an idle segment of a compacted topic in time, which could never be compacted otherwise.
  void roll_if_old(TimestampMs now);
  /// Writes the indexes and a producer snapshot, which recovery would otherwise rebuild. Appends do
  /// so too, every kCheckpointBytes.
  void checkpoint();
  /// Requests that everything so far becomes durable, whatever the durability.
  void flush();
  /// The last operations of a controlled shutdown: checkpoint and flush.
  void close();
  void expire_producers(TimestampMs now) { producers_.expire(now); }
  /// Requires: the log knows the producer, which has no open transaction.
  void evict_producer(ProducerId producer) { producers_.evict(producer); }

  // --- The writer. Events of an older generation are ignored. ---

  [[nodiscard]] bool has_ops() const { return !writes_.empty(); }
  std::vector<WriteOp> take_ops();
  /// Appends the result of take_ops() to `ops`.
  void move_ops_to(std::vector<WriteOp>& ops);
  void on_written(const LogWritten& event);
  void on_durable(const LogDurable& event);
  void on_truncated(const LogTruncated& event);
  void on_saved(const SegmentSaved& event);
  /// Undoes the unwritten appends, and refuses further ones until resume().
  void on_write_failed(const LogWriteFailed& event);
  /// The directory has failed: the log refuses appends until the process restarts.
  void on_fenced(const Error& error);

  void check_invariants() const;
  [[nodiscard]] std::string describe() const;

 private:
  [[nodiscard]] const LogRef& ref() const { return writes_.ref(); }
  [[nodiscard]] bool needs_roll(const kafka::BatchHeader& next, TimestampMs now) const;
  AppendOp begin_append(TimestampMs now);
  void add_batch(AppendOp& op, const kafka::BatchHeader& header, ByteView header_bytes,
                 ByteView batch, TimestampMs now);
  std::size_t append_to_active(const SharedBytes& run, std::span<const ReplicatedBatch> batches,
                               TimestampMs now);
  void record_leader_epochs(std::span<const ReplicatedBatch> batches);
  void write_epochs();
  [[nodiscard]] Offset readable_end() const;
  void move_log_start(Offset offset);
  void begin_truncation(Offset end);
  RestartOp begin_restart(Offset offset, std::int64_t markers_before);
  void seal_active(SealSegmentOp::Waiter waiter = SealSegmentOp::Waiter::kNone);
  void maybe_checkpoint();

  LogContext context_;
  WriteQueue writes_;
  SegmentList segments_;
  LogProducers producers_;
  LogCompactor compactor_;
  LeaderEpochCache epochs_;
  bool has_unsaved_epochs_ = false;  // after start_epoch(), or a change during a truncation
  ScrubProgress scrub_;
  RecentBatches* recent_ = nullptr;
  bool fills_recent_ = false;
  // The last batch. Its links stay within the active segment, which compaction does not change.
  RecentBatches::Link newest_batch_;
  Offset written_end_ = log_end();
  Offset durable_end_ = log_end();
  Offset durable_log_start_ = log_start();
  Offset recovered_high_watermark_;
  Offset high_watermark_ = recovered_high_watermark_;
  Offset sent_high_watermark_ = high_watermark_;  // to the writer
  std::uint64_t appended_bytes_ = 0;
  std::uint64_t checkpointed_bytes_ = segments_.active().saved_bytes;  // of the active segment
  bool shrinks_index_when_saved_ = false;
};

}  // namespace millrace::storage
