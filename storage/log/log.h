#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "proto/kafka/records/validate.h"
#include "storage/compaction/compaction.h"
#include "storage/compaction/compaction_state.h"
#include "storage/compaction/dirty_ratio.h"
#include "storage/log/leader_epoch_cache.h"
#include "storage/log/log_config.h"
#include "storage/log/replicated_run.h"
#include "storage/log/truncation.h"
#include "storage/producer_state.h"
#include "storage/scrub_progress.h"
#include "storage/segment/log_segment.h"
#include "storage/segment/read_plan.h"
#include "storage/segment/segment_index.h"
#include "storage/write_op.h"

namespace millrace::storage {

/// Bytes of one log that fail their checks below what was acked. The file is kept as it is; the log
/// serves what lies below and refuses appends.
struct Damage {
  std::string file;
  std::uint64_t position = 0;
  Offset first_offset;  // nothing from here on is served
  std::string what;
  Offset segment_base;                                  // of the segment that the file is of
  Offset acked_end;                                     // up to here records were acknowledged
  std::vector<std::shared_ptr<SegmentFiles>> behind{};  // segments that nobody can reach; sorted
};

/// What recovery found, or what a new log begins with.
struct LogState {
  TopicPartitionId id;
  std::string directory;
  std::vector<LogSegment> segments;  // sorted; the last is active and has an index
  Offset log_start;
  LeaderEpochCache epochs;
  ProducerState producers{1};
  std::vector<Offset> snapshots;  // of producers, that exist or are about to; sorted
  std::optional<Damage> damage;
  /// As the last life noted it, within [log_start, log_end]; log_start when nothing was noted.
  Offset high_watermark;
  CompactionState compaction{};
  ScrubProgress scrub{};
};

/// The index of a saved segment that a log holds in memory, and can read again from its files.
struct LoadedIndex {
  Offset segment_base;
  std::uint64_t bytes = 0;
  std::int64_t idle_seconds = 0;  // calls of Log::age_indexes() since a read has used it
};

struct AppendResult {
  Offset first_offset;
  Offset last_offset;
  TimestampMs append_time = kNoTimestamp;  // with log append time, else -1
  bool duplicate = false;                  // already stored before, at these offsets
};

/// The log of one partition: offsets, segments, indexes, epochs and producers. Owned by one loop;
/// never blocks and does no I/O of its own: what it wants from the disk waits in take_ops() for the
/// directory's writer, and the writer's answers come back through the on_ functions.
///
/// Invariants, checked by check_invariants():
///  1. log_start <= durable_end <= written_end <= log_end.
///  2. Segments are sorted, adjoin each other, and the last one is active.
///  3. A batch lies in the segment whose base offset is the largest at or below its own.
///  4. Epochs and offsets of batches never decrease.
/// Survives a crash: everything below durable_end; what lies above is kept as a prefix or cut.
class Log {
 public:
  Log(LogState state, LogConfig config);

  [[nodiscard]] const TopicPartitionId& id() const { return state_.id; }
  [[nodiscard]] const std::string& directory() const { return state_.directory; }
  [[nodiscard]] Offset log_start() const { return state_.log_start; }
  /// The log start that survives a power cut.
  [[nodiscard]] Offset durable_log_start() const { return durable_log_start_; }
  /// Offset that the next record gets.
  [[nodiscard]] Offset log_end() const { return state_.segments.back().end_offset; }
  /// End of what is in the page cache and so can be read.
  [[nodiscard]] Offset written_end() const { return written_end_; }
  /// End of what survives a power cut.
  [[nodiscard]] Offset durable_end() const { return durable_end_; }
  /// The same with what was acknowledged and is damaged: for OpenLog, so that the next start knows
  /// of the damage too.
  [[nodiscard]] Offset acked_end() const;
  [[nodiscard]] std::uint64_t bytes() const;
  [[nodiscard]] std::size_t segment_count() const { return state_.segments.size(); }
  [[nodiscard]] std::span<const LogSegment> segments() const { return state_.segments; }
  /// Since it was opened, whatever has become of them.
  [[nodiscard]] std::uint64_t appended_bytes() const { return appended_bytes_; }
  [[nodiscard]] const LeaderEpochCache& epochs() const { return state_.epochs; }
  [[nodiscard]] const ProducerState& producers() const { return state_.producers; }
  /// Below it every transaction has a committed marker; within [log_start, high_watermark].
  [[nodiscard]] Offset last_stable_offset(Offset high_watermark) const;
  /// The aborted transactions that have records in these whole batches of the log, by first offset.
  /// One without any is left out, because its marker may be gone: a client would then drop all that
  /// the producer has written since.
  [[nodiscard]] std::vector<AbortedTransaction> aborted_in(const ReadPlan& plan,
                                                           const ReadResult& read) const;
  [[nodiscard]] const std::optional<Damage>& damage() const { return state_.damage; }
  [[nodiscard]] const LogConfig& config() const { return config_; }
  /// Takes effect from the next append or retention on.
  void set_config(const LogConfig& config) {
    config_ = config;
    forget_deleted_copies();
  }

  /// Appends one validated batch: gives it offsets and the leader's epoch. With `append_time` the
  /// batch is stamped with it. Requires: batch.bytes fit the configured segment.
  ///
  /// Errors: kInvalidProducerEpoch, kOutOfOrderSequence, kInvalidTxnState (nothing stored),
  /// kNoSpace while the disk is full (see resume), kStorageError when the log is damaged or fenced,
  /// kFencedLeaderEpoch.
  Result<AppendResult> append(kafka::ValidatedBatch batch, LeaderEpoch epoch,
                              std::optional<TimestampMs> append_time, TimestampMs now);

  /// Appends a run of whole record batches as their leader has them, from one to many MiB: offsets,
  /// epochs, timestamps and CRCs stay what they are, and producers are believed. The whole run is
  /// checked first: after an error nothing of it is stored. Offsets may leave gaps, as compaction
  /// makes them. Returns the new log end; a run without a byte changes nothing.
  ///
  /// An epoch that start_epoch() noted, and that got no records, does not stand in the way of older
  /// ones: recovery forgets it too.
  ///
  /// Errors: kCorruptMessage (structure or CRC of a batch, or a part of one at the end),
  /// kUnsupportedForMessageFormat, kOffsetOutOfRange (offsets go back, or begin below log_end),
  /// kFencedLeaderEpoch (epochs go back, or are older than that of the last record), kUnsupported
  /// (a gap beyond kOffsetGapMax), kNoSpace and kStorageError as append().
  Result<Offset> append_replicated(const SharedBytes& run, TimestampMs now);

  /// Notes that `epoch` begins at log_end, as a leader does before its first append, so that its
  /// end can be asked for.
  void start_epoch(LeaderEpoch epoch);

  /// A plan for what lies in [from, limit), at most `max_bytes` but at least one batch; `limit` is
  /// cut to written_end. Nothing when there is nothing to read. Errors: kOffsetOutOfRange outside
  /// [log_start, log_end], kStorageError at or above damage.
  Result<std::optional<ReadPlan>> plan_read(Offset from, Offset limit, std::size_t max_bytes);

  /// Whether the log cut or deleted what the plan is about: then what came of it means nothing, not
  /// even an error. Plan again.
  [[nodiscard]] bool outdated(const ReadPlan& plan) const;

  /// Plans for find_by_time to try in order, each for one segment, until one finds the first record
  /// with at least `timestamp` below `limit`.
  [[nodiscard]] std::vector<ReadPlan> plan_find_by_time(TimestampMs timestamp, Offset limit);

  /// The largest timestamp and the last offset of the batch that has it; kNoOffset when the log is
  /// empty. find_by_time with this timestamp finds the record.
  [[nodiscard]] FoundRecord max_timestamp() const;

  /// Keeps an index that a read loaded.
  void install(const ReadPlan& plan, std::shared_ptr<SegmentIndex> index);
  /// The least recently used comes first.
  [[nodiscard]] std::span<const LoadedIndex> loaded_indexes() const { return loaded_; }
  /// A second has passed.
  void age_indexes();
  /// Requires: it is among loaded_indexes().
  void release_index(Offset segment_base);
  void release_indexes();

  /// Moves the log start up to `offset` and removes the segments below it. What is not written yet
  /// stays: a follower whose writes lag behind its leader's log start asks again. Requires: offset
  /// <= log_end; above it restart_at() is the way.
  void delete_records(Offset offset);

  /// Applies retention by time and size to what lies below `high_watermark`; true when something
  /// went. What lies from `read_end` on has readers to come (LogConfig::retention_groups).
  bool apply_retention(TimestampMs now, Offset high_watermark, Offset read_end = Offset(INT64_MAX));

  /// A plan for locate_cut(), to learn where truncation at `end` cuts: at the end of the last batch
  /// that lies below `end` as a whole. With end == log_end records stay, and an epoch that has none
  /// goes. Requires: log_start <= end <= log_end, written_end == log_end, and of a damaged log end
  /// <= damage()->first_offset; where that lies below log_start, restart_at() is the way.
  [[nodiscard]] TruncationPlan plan_truncate(Offset end, TimestampMs now);
  /// Cuts everything from `cut` on, damage too. False, and nothing is changed, when the log took
  /// back or deleted something since the plan: plan again.
  ///
  /// log_end, epochs and producers are those of the cut log at once. Until on_truncated the log
  /// refuses appends, and a power cut leaves it whole or cut; from then on it stays cut: files,
  /// epochs and the noted high watermark are durable. When nothing above the log start is left, the
  /// log restarts there.
  [[nodiscard]] bool truncate(const Cut& cut);

  /// Starts again without any record at `offset`, wherever that lies: because the leader's log
  /// begins above log_end, or the replica is built anew. log_start, durable_end and log_end are
  /// `offset` at once, epochs and producers are forgotten, and so is damage: the files from the
  /// damaged one on are kept aside (docs/formats/segment.md). Appends are refused until
  /// on_truncated. A power cut before that leaves the old log or the new one, whole: a follower
  /// acknowledges nothing by it until then.
  /// `markers_before`: how many offsets directly below `offset` held no record.
  void restart_at(Offset offset, std::int64_t markers_before = 0);
  /// The log start, or below it the first offset from which only transaction markers and aborted
  /// records were deleted. A consumer that fetches there has missed nothing.
  [[nodiscard]] Offset lowest_fetch_offset() const {
    return state_.producers.markers().skip_backward(log_start());
  }

  /// The record at `offset` cannot be read, and this replica may lose it: from its segment on the
  /// log is damaged, as if recovery had found it. Requires: log_start <= offset < log_end, no
  /// damage yet.
  void mark_damaged(Offset offset, const std::string& what);

  [[nodiscard]] const ScrubProgress& scrub_progress() const { return state_.scrub; }
  /// Saved with a later checkpoint, unless the log is empty.
  void note_scrub(const ScrubProgress& progress);

  /// What compaction could do below `high_watermark` and all open transactions; nothing while it
  /// may do nothing. Segments that are not saved have to wait.
  [[nodiscard]] Compactable compactable(TimestampMs now, Offset high_watermark) const;
  /// Has full segments saved now, not with some later checkpoint, if compaction is due with them.
  /// False when there is nothing to wait for.
  bool save_for_compaction(TimestampMs now, Offset high_watermark);
  /// A plan for a Compaction of what compactable() found. `purge_limit`: deletions from there on
  /// stay, because somebody has yet to read them.
  CompactionPlan plan_compaction(const Compactable& what, Offset purge_limit, TimestampMs now);
  /// Takes a segment that compaction has made; done when replacing() ends. False when the log was
  /// cut or began anew since the plan: the pass is over.
  [[nodiscard]] bool replace(const Replacement& replacement);
  [[nodiscard]] bool replacing() const { return replacing_.has_value(); }
  /// The pass with this plan's number is over. `end`: everything below was compacted, and all of it
  /// has been replaced; kNoOffset when the pass did not get to its end.
  void end_compaction(std::uint64_t pass, Offset end, TimestampMs now);
  /// Whether the pass is of this log as it is.
  [[nodiscard]] bool is_compacting(std::uint64_t pass) const { return pass_ == pass; }
  /// The records of this log are, or will be, copied from one that was compacted so far.
  void note_compaction(const CompactionMarks& marks);
  [[nodiscard]] const CompactionState& compaction() const { return state_.compaction; }
  /// The share of what lies below `high_watermark`, in segments that are full, that was never
  /// compacted.
  [[nodiscard]] double dirty_ratio(Offset high_watermark) const;
  /// Rolls the active segment of a compacted topic when its time has come, though nothing is
  /// appended: it could never be compacted otherwise.
  void roll_if_old(TimestampMs now);

  /// Whether a truncation or restart is not durable yet.
  [[nodiscard]] bool truncating() const { return truncating_; }

  /// The high watermark that the last life noted, within [log_start, log_end]: committed for sure.
  /// log_start when there is none.
  [[nodiscard]] Offset checkpointed_high_watermark() const { return state_.high_watermark; }

  /// Starts a new segment if the active one is not empty: seals it and writes a producer snapshot.
  void roll();

  /// Writes what recovery would otherwise have to rebuild: indexes, producer snapshot. Nothing when
  /// nothing was appended since the last time. append() does it by itself every kCheckpointBytes.
  void checkpoint();

  /// The last operations of a log that is closed in order: checkpoint and flush.
  void close();

  /// Forgets idle producers.
  void expire_producers(TimestampMs now);

  /// Asks for everything so far to be synced, whatever the durability.
  void flush();

  /// Remembers that records below `high_watermark` are committed, for the next life. Costs nothing:
  /// it goes to the writer with the next operation that the log has anyway.
  void note_high_watermark(Offset high_watermark);

  /// What the writer has to do, in order; empty afterwards.
  std::vector<WriteOp> take_ops();

  // Answers of the writer. Those of an older generation are ignored.
  void on_written(const LogWritten& event);
  void on_durable(const LogDurable& event);
  void on_truncated(const LogTruncated& event);
  void on_saved(const SegmentSaved& event);
  void on_replaced(const SegmentsReplaced& event);
  /// Takes back everything at or above the good end. Appends are refused until resume().
  void on_write_failed(const LogWriteFailed& event);
  /// The directory is lost: no more appends in this life.
  void on_fenced(const Error& error);
  /// Allows appends again after on_write_failed; a fenced log stays fenced.
  void resume();
  /// Why appends are refused, if they are.
  [[nodiscard]] const std::optional<Error>& refusal() const { return refusal_; }
  /// Fails while the log would refuse any batch.
  [[nodiscard]] Status check_writable() const;

  void check_invariants() const;
  [[nodiscard]] std::string describe() const;

 private:
  /// What the log was before one AppendOp that is not written yet.
  struct Pending {
    Offset end_before;          // of the log
    TimestampMs max_timestamp;  // of the segment, before
    Offset max_timestamp_offset;
    std::uint64_t position;
    std::vector<std::pair<ProducerId, std::optional<ProducerEntry>>> producers_before;
  };

  /// A compacted segment that is about to take the place of `count` others.
  struct Replacing {
    LogSegment segment;
    std::size_t count;
  };

  LogSegment& active() { return state_.segments.back(); }
  [[nodiscard]] LogRef ref() const { return {state_.id, generation_}; }
  Status check_append(const kafka::ValidatedBatch& batch, LeaderEpoch epoch) const;
  AppendOp begin_append(TimestampMs now);
  void enter(AppendOp& op, const kafka::BatchHeader& header, ByteView header_bytes, ByteView batch,
             TimestampMs now);
  std::size_t append_to_active(const SharedBytes& run, std::span<const ReplicatedBatch> batches,
                               TimestampMs now);
  void record_leader_epochs(std::span<const ReplicatedBatch> batches);
  [[nodiscard]] bool is_full_for(const kafka::BatchHeader& next, TimestampMs now) const;
  void maybe_checkpoint();
  void open_segment(Offset base);
  void seal(LogSegment& segment);
  void save(const LogSegment& segment, bool is_awaited);
  [[nodiscard]] bool may_compact() const;
  void snapshot_producers();
  std::vector<std::string> forget_snapshots();
  void forget_aborted_below(Offset offset, std::vector<std::string>& stale_files);
  void note_epoch(LeaderEpoch epoch, Offset start);
  void rewind(Offset end);
  void write_epochs();
  void write_compaction_state();
  void begin_change(Offset end);
  void note_loaded_index(const LogSegment& segment);
  void forget_loaded_index(Offset segment_base);
  void remove_segments_below(Offset offset);
  void forget_deleted_copies();
  [[nodiscard]] bool waits_for_readers(const LogSegment& segment, std::uint64_t newer_bytes,
                                       Offset read_end, TimestampMs now) const;
  [[nodiscard]] std::size_t segment_holding(Offset offset) const;
  [[nodiscard]] std::uint64_t readable_bytes(const LogSegment& segment) const;
  ReadPlan plan_for(std::size_t segment, Offset from, Offset limit, std::size_t max_bytes);
  [[nodiscard]] ReadPlan plan_by_time(std::size_t segment, TimestampMs timestamp, Offset limit);

  LogState state_;
  LogConfig config_;
  Offset written_end_;
  Offset durable_end_;
  Offset durable_log_start_;
  std::uint64_t appended_bytes_ = 0;
  std::uint32_t generation_ = 0;
  std::optional<Error> refusal_;
  bool truncating_ = false;
  bool epochs_unsaved_ = false;  // changed while truncating
  /// The compaction that is under way; its files stay until it is over. None after a cut: what it
  /// made of the records before means nothing.
  std::optional<std::uint64_t> pass_;
  std::optional<Replacing> replacing_;
  std::uint64_t next_compaction_ = 1;
  Offset aborted_start_{0};     // aborted transactions with a marker below may be forgotten
  Offset high_watermark_;       // as noted ...
  Offset high_watermark_told_;  // ... and as the writer knows it
  std::vector<WriteOp> ops_;
  std::deque<Pending> pending_;  // appends that are not written yet, oldest first
  std::vector<LoadedIndex> loaded_;
  Offset checkpointed_ = kNoOffset;       // log end at the last checkpoint
  std::uint64_t checkpointed_bytes_ = 0;  // of the active segment then
};

}  // namespace millrace::storage
