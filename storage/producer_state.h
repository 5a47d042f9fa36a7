#pragma once

#include <array>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/check.h"
#include "base/ids.h"
#include "base/result.h"
#include "proto/kafka/records/batch_header.h"
#include "proto/kafka/records/transaction_marker.h"
#include "storage/aborted_index.h"
#include "storage/recent_markers.h"

namespace millrace::storage {

/// Batches of one producer that are remembered, and so the most that a producer may have in flight.
inline constexpr std::size_t kBatchesRemembered = 5;

/// Transactions whose markers are not committed yet that hold back the last stable offset. One more
/// lets go of the oldest, whose outcome its coordinator has stored in any case.
inline constexpr std::size_t kClosingTransactionsMax = 10'000;

/// What is remembered of one batch of an idempotent producer.
struct ProducerBatch {
  Sequence last_sequence;
  Offset last_offset;
  std::int32_t offset_delta = 0;  // last offset minus first offset
  TimestampMs timestamp;          // max_timestamp as stored

  [[nodiscard]] Sequence first_sequence() const;
  [[nodiscard]] Offset first_offset() const { return last_offset - offset_delta; }
  friend bool operator==(const ProducerBatch&, const ProducerBatch&) = default;
};

/// One producer in one partition. Oldest batch first.
struct ProducerEntry {
  ProducerEpoch epoch;
  std::vector<ProducerBatch> batches;
  TimestampMs last_seen;                           // wall time of its last append, for expiry
  LeaderEpoch coordinator_epoch = kNoLeaderEpoch;  // of its last marker
  Offset last_marker = kNoOffset;                  // not known after a restart
  Offset open_from = kNoOffset;                    // first offset of its open transaction
  TimestampMs open_since = kNoTimestamp;           // wall time of that append, or of the restart

  [[nodiscard]] bool is_in_transaction() const { return open_from != kNoOffset; }
  friend bool operator==(const ProducerEntry&, const ProducerEntry&) = default;
};

/// Sequence numbers of a partition's idempotent producers (KIP-98, KIP-185): finds duplicates, gaps
/// and fenced epochs. Owned by the Log. Bounded: beyond `producers_max` the producer that was
/// silent longest is forgotten; its next batch is then taken as a new producer's, with any
/// sequence. Producers in a transaction are never forgotten. Iterates in order of producer id.
///
/// It also knows their transactions: which are open, and which were aborted.
class ProducerState {
 public:
  /// Requires: producers_max > 0.
  explicit ProducerState(std::uint32_t producers_max) : producers_max_(producers_max) {
    CHECK(producers_max > 0);
  }

  /// Judges a batch before it is appended; changes nothing. Returns the earlier batch when this one
  /// is a duplicate of it, else nothing. Requires: header.producer_id is set.
  ///
  /// Errors: kInvalidProducerEpoch (older than the known epoch), kOutOfOrderSequence (a gap, or a
  /// new epoch that does not begin with sequence 0), kInvalidTxnState (a batch without transaction
  /// within an open one).
  [[nodiscard]] Result<std::optional<ProducerBatch>> check(const kafka::BatchHeader& header) const;

  /// Remembers an appended batch; `header` has its final offsets. Also used to rebuild the state
  /// from a log, so it does not judge. Returns what the producer's entry was before, for undo().
  /// `marker`: what the batch says, if it is one.
  std::optional<ProducerEntry> update(const kafka::BatchHeader& header, TimestampMs now,
                                      const std::optional<kafka::TransactionMarker>& marker = {});

  /// Takes an update back, the latest first.
  void undo(ProducerId producer, std::optional<ProducerEntry> before);
  /// After undo(): forgets the markers at or after `end`.
  void undo_markers(Offset end);

  /// Adds a batch that lies before the newest remembered one of its producer, oldest first: what a
  /// snapshot does not hold. Nothing happens when the producer or its epoch is another.
  void recall(const kafka::BatchHeader& header);

  /// Forgets producers that appended nothing for `expiry_ms`.
  void expire(TimestampMs now, std::int64_t expiry_ms);

  /// Forgets the producers whose open transaction has no batch at or above `offset`.
  void forget_transactions_below(Offset offset);

  /// Adds one entry of a snapshot.
  void restore(ProducerId producer, ProducerEntry entry, TimestampMs now);

  [[nodiscard]] const std::map<ProducerId, ProducerEntry>& producers() const { return producers_; }

  /// Null for a producer that is not known.
  [[nodiscard]] const ProducerEntry* find(ProducerId producer) const;

  /// Every transaction with records below it has a marker below `high_watermark`.
  [[nodiscard]] Offset last_stable_offset(Offset high_watermark) const;
  /// Whether a marker in [from, end) ends a transaction. Requires: note_committed() has not passed
  /// `from`.
  [[nodiscard]] bool has_closing_marker(Offset from, Offset end) const;
  /// Markers below it will not be taken back.
  void note_committed(Offset high_watermark);
  /// First offsets and producers, oldest first.
  [[nodiscard]] const std::set<std::pair<Offset, ProducerId>>& open_transactions() const {
    return open_;
  }
  [[nodiscard]] const AbortedIndex& aborted() const { return aborted_; }
  [[nodiscard]] AbortedIndex& aborted() { return aborted_; }
  [[nodiscard]] const RecentMarkers& markers() const { return markers_; }
  [[nodiscard]] RecentMarkers& markers() { return markers_; }

 private:
  /// A transaction whose marker may not be committed.
  struct Closing {
    Offset first_offset;
    Offset marker_offset;
  };

  /// The entry, made if need be, and out of the two sets until enlist().
  ProducerEntry& unlist(ProducerId producer);
  void enlist(ProducerId producer, const ProducerEntry& entry);
  void close_transaction(ProducerEntry& entry, const kafka::TransactionMarker& marker, Offset at);
  void forget(std::map<ProducerId, ProducerEntry>::iterator at);

  std::uint32_t producers_max_;
  std::map<ProducerId, ProducerEntry> producers_;
  /// Invariant: every producer is in one of these two.
  std::set<std::pair<TimestampMs, ProducerId>> by_silence_;  // in no transaction; by last_seen
  std::set<std::pair<Offset, ProducerId>> open_;
  std::deque<Closing> closing_;  // by marker offset
  AbortedIndex aborted_;
  RecentMarkers markers_;
};

/// `<directory>/<20 digits of offset>.snapshot`
std::string snapshot_path(const std::string& directory, Offset offset);

/// The file's content in Kafka's format, version 1: the last batch of each producer below its
/// offset. Layout: docs/formats/producer_snapshot.md.
std::vector<std::uint8_t> encode_producer_snapshot(const ProducerState& state,
                                                   bool with_markers = false);

struct ProducerSnapshot {
  std::vector<std::pair<ProducerId, ProducerEntry>> producers;
  std::vector<AbortedFile> aborted_files;
  std::vector<AbortedTransaction> aborted;  // behind those of the files
  std::vector<RecentMarkers::Range> markers;
};
/// Errors: kCorrupt (CRC, length, version).
Result<ProducerSnapshot> decode_producer_snapshot(ByteView bytes);

}  // namespace millrace::storage
