#pragma once

#include <absl/container/btree_set.h>
#include <absl/container/inlined_vector.h>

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
  absl::InlinedVector<ProducerBatch, kBatchesRemembered> batches;
  TimestampMs last_seen;                           // wall time of its last append, for expiry
  LeaderEpoch coordinator_epoch = kNoLeaderEpoch;  // of its last marker
  Offset last_marker = kNoOffset;                  // not known after a restart
  Offset open_from = kNoOffset;                    // first offset of its open transaction
  TimestampMs open_since = kNoTimestamp;           // wall time of that append, or of the restart

  [[nodiscard]] bool is_in_transaction() const { return open_from != kNoOffset; }
  friend bool operator==(const ProducerEntry&, const ProducerEntry&) = default;
};

/// An upper bound on the memory of one producer in one ProducerState.
inline constexpr std::uint64_t kProducerEntryBytes = 384;

/// A producer without an open transaction. The least recently used one sorts first.
struct IdleProducer {
  TimestampMs last_seen;
  TimestampMs last_timestamp;  // decides after a restart, when all were last seen at the same time
  ProducerId id;
  friend auto operator<=>(const IdleProducer&, const IdleProducer&) = default;
};

using IdleProducers = absl::btree_set<IdleProducer>;

/// Whether the oldest of the producers that have sent only their first batch is evicted before the
/// oldest of the others. A flood of new producers thus displaces itself. New ones keep a quarter of
/// the entries, so that a retry of a first batch is still recognized. Null: there is none of that
/// kind.
inline bool evicts_new_producer(const IdleProducer* oldest_new, const IdleProducer* oldest_other,
                                std::size_t new_count, std::size_t all_count) {
  return oldest_new != nullptr &&
         (oldest_other == nullptr || new_count > all_count / 4 || *oldest_new < *oldest_other);
}

/// Sequence numbers of a partition's idempotent producers (KIP-98, KIP-185): finds duplicates, gaps
/// and fenced epochs. Owned by the Log. Bounded: beyond `producers_max` a producer is evicted
/// (see evicts_new_producer); its next batch is then taken as a new producer's, with any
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

  /// Evicts the producers above the new limit. Requires: producers_max > 0.
  void set_producers_max(std::uint32_t producers_max);
  /// Requires: the producer is among new_producers() or established_producers().
  void evict(ProducerId producer);
  [[nodiscard]] std::uint64_t eviction_count() const { return eviction_count_; }
  [[nodiscard]] const IdleProducers& new_producers() const { return new_; }
  [[nodiscard]] const IdleProducers& established_producers() const { return established_; }

  /// Whether the state differs from its last snapshot, in the format with or without earlier
  /// batches.
  [[nodiscard]] bool needs_snapshot(bool with_batches) const {
    return has_changed_ || (with_batches && snapshot_lacks_batches_);
  }
  /// The state was written to a snapshot, or read from one.
  void on_snapshot(bool has_batches);
  /// Whether that snapshot may lack batches that a producer can still retry.
  [[nodiscard]] bool snapshot_lacks_batches() const { return snapshot_lacks_batches_; }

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

  /// The entry, made if need be, and out of the three sets until enlist().
  ProducerEntry& unlist(ProducerId producer);
  IdleProducers& idle_set_of(const ProducerEntry& entry);
  void make_room();
  void enlist(ProducerId producer, const ProducerEntry& entry);
  void close_transaction(ProducerEntry& entry, const kafka::TransactionMarker& marker, Offset at);
  void forget(std::map<ProducerId, ProducerEntry>::iterator at);

  std::uint32_t producers_max_;
  std::map<ProducerId, ProducerEntry> producers_;
  /// Invariant: every producer is in one of these three.
  IdleProducers new_;  // have sent only their first batch
  IdleProducers established_;
  std::set<std::pair<Offset, ProducerId>> open_;
  std::deque<Closing> closing_;  // by marker offset
  AbortedIndex aborted_;
  RecentMarkers markers_;
  std::uint64_t eviction_count_ = 0;
  bool has_changed_ = false;
  bool snapshot_lacks_batches_ = false;
};

/// `<directory>/<20 digits of offset>.snapshot`
std::string snapshot_path(const std::string& directory, Offset offset);

/// The file's content in Kafka's format, version 1: the last batch of each producer below its
/// offset. Layout: docs/formats/producer_snapshot.md.
std::vector<std::uint8_t> encode_producer_snapshot(const ProducerState& state,
                                                   bool with_markers = false,
                                                   bool with_batches = false);

struct ProducerSnapshot {
  std::vector<std::pair<ProducerId, ProducerEntry>> producers;
  std::vector<AbortedFile> aborted_files;
  std::vector<AbortedTransaction> aborted;  // behind those of the files
  std::vector<RecentMarkers::Range> markers;
  bool has_batches = false;  // all that were remembered, not only the last of each producer
};
/// Errors: kCorrupt (CRC, length, version).
Result<ProducerSnapshot> decode_producer_snapshot(ByteView bytes);

}  // namespace millrace::storage
