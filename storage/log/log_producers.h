#pragma once

#include <deque>
#include <optional>
#include <string>
#include <vector>

#include "storage/log/log_state.h"
#include "storage/log/write_queue.h"
#include "storage/segment/segment_list.h"

namespace millrace::storage {

/// Keeps the ProducerState of a log, its snapshot files and its files of aborted transactions in
/// step with the log's records. Functions that return paths return files for the caller to delete.
/// Owner: the Log.
///
/// Invariants:
///  1. The state covers every appended batch, and the unwritten ones can be undone.
///  2. The newest snapshot is kept for recovery. Those at the base of a segment are kept for
///     truncations, and in case the newest is corrupt.
class LogProducers {
 public:
  using Paths = std::vector<std::string>;

  LogProducers(const LogContext& log, const SegmentList& segments, ProducerState state,
               std::vector<Offset> snapshots)
      : log_(log),
        segments_(segments),
        state_(std::move(state)),
        snapshots_(std::move(snapshots)) {}

  [[nodiscard]] const ProducerState& state() const { return state_; }
  /// The offsets of the snapshots that exist or are being written; sorted.
  [[nodiscard]] const std::vector<Offset>& snapshots() const { return snapshots_; }
  /// Aborted transactions with a marker below this offset may have been forgotten.
  [[nodiscard]] Offset aborted_start() const { return aborted_start_; }
  [[nodiscard]] Offset last_stable_offset(Offset high_watermark) const;

  /// Requires: the batch has a producer id.
  void add_batch(const kafka::BatchHeader& header, ByteView batch, TimestampMs now);
  void on_written(Offset written_end);
  void undo_unwritten(Offset written_end);
  void on_committed(Offset high_watermark) { state_.note_committed(high_watermark); }
  void apply_limit() { state_.set_producers_max(log_.config.producers_max); }
  void evict(ProducerId producer) { state_.evict(producer); }
  void expire(TimestampMs now) { state_.expire(now, log_.config.producer_expiry_ms); }
  /// Writes a snapshot at the log end, unless there is a current one.
  void take_snapshot(WriteQueue& writes);

  /// Requires: the segments below the new log start have been removed.
  Paths on_log_start_moved();
  Paths forget_aborted_below(Offset offset);
  /// The source of a mirror may delete a marker before it is copied. Its transaction would stay
  /// open here for ever, and hold back the last stable offset.
  void forget_deleted_copies();
  /// `replayed` is the state at `end`.
  Paths truncate(Offset end, ProducerState replayed);
  /// See Log::restart_at().
  void restart_at(Offset offset, std::int64_t markers_before);
  /// Follows restart_at(). Returns the snapshot that the caller has to write at the log start.
  std::vector<std::uint8_t> restore(const ProducerSnapshot& snapshot, TimestampMs now);

 private:
  struct Unwritten {
    Offset base_offset;
    ProducerId producer;
    std::optional<ProducerEntry> before;
  };

  Paths drop_unneeded_snapshots();

  const LogContext& log_;
  const SegmentList& segments_;
  ProducerState state_;
  std::vector<Offset> snapshots_;
  std::deque<Unwritten> unwritten_;  // oldest first
  Offset aborted_start_{0};
};

/// The aborted transactions that have records in this read, in the order in which they appear
/// there: KafkaJS takes at most one entry for each record. One without records is left out, because
/// its marker may be gone: a client would then drop all that the producer has written since.
std::vector<AbortedTransaction> aborted_in(const ProducerState& producers, const ReadPlan& plan,
                                           const ReadResult& read);

/// The same, of these transactions.
std::vector<AbortedTransaction> aborted_in(std::span<const AbortedTransaction> candidates,
                                           const ReadResult& read);

}  // namespace millrace::storage
