#pragma once

#include <cstdint>
#include <optional>
#include <variant>
#include <vector>

#include "broker/partition/transaction_claim.h"
#include "broker/ports.h"
#include "broker/reply_address.h"
#include "broker/shard_config.h"
#include "proto/kafka/records/validate.h"
#include "storage/log.h"
#include "storage/read_plan.h"
#include "storage/write_op.h"

/// The messages to and from the partitions of a shard. They are plain values, so the simulator can
/// delay them. A response repeats the token of its request's `reply_to`, and its `slot`, which has
/// a meaning only for the sender of the request.
namespace millrace::broker {

/// The deadline of who has to know the outcome: it is answered when the records are committed,
/// gone, or no longer this leader's.
inline constexpr MonotonicTime kUntilDecided = MonotonicTime::max();

/// Append one validated batch to a partition that the receiver owns.
struct AppendRequest {
  ReplyAddress reply_to;
  std::uint32_t slot = 0;
  TopicPartitionId id;
  kafka::ValidatedBatch batch;
  std::int16_t acks = -1;
  bool stamp_append_time = false;
  MonotonicTime deadline;                     // when waiting for all replicas ends with kTimedOut
  LeaderEpoch leader_epoch = kNoLeaderEpoch;  // -1: do not check
  std::optional<TransactionClaim> transaction{};  // of a transactional batch
  std::optional<WriteMarker> marker{};            // of a control batch: what it says
  /// Its producer has just sent a first batch, which may have been refused: see RecentFirstBatch.
  bool follows_first_batch = false;
};
struct AppendResponse {
  std::uint64_t token = 0;
  std::uint32_t slot = 0;
  std::optional<Error> error;
  Offset base_offset = kNoOffset;
  TimestampMs append_time = kNoTimestamp;
  Offset log_start = kNoOffset;
  std::vector<std::int32_t>
      invalid_records{};  // indexes in the batch of those that `error` is about
};

/// One partition of a fetch, as its owner needs it.
struct PartitionFetch {
  std::uint32_t slot = 0;
  TopicPartitionId id;
  LeaderEpoch current_leader_epoch = kNoLeaderEpoch;  // -1: do not check
  LeaderEpoch last_fetched_epoch = kNoLeaderEpoch;    // -1: do not look for divergence
  Offset offset;
  std::size_t max_bytes = 0;
};
struct ShardFetchRequest {
  ReplyAddress reply_to;
  std::vector<PartitionFetch> parts;  // all owned by the receiver, in the order to fill them
  std::size_t max_bytes = 0;          // of all parts together
  /// The first batch of the answer may be larger than that, up to this.
  std::size_t first_batch_bytes_max = 0;
  bool read_committed = false;  // only below the last stable offset
  bool from_follower = false;   // a replica that does not lead may answer, by what it knows
  /// For consumers: batches without records are left out, and the read goes on behind them.
  bool hides_empty_batches = false;
};
struct PartitionFetchResult {
  std::uint32_t slot = 0;
  std::optional<Error> error;
  Offset high_watermark = kNoOffset;
  Offset last_stable_offset = kNoOffset;
  Offset log_start = kNoOffset;
  std::optional<storage::LeaderEpochCache::EpochEnd> diverging;
  BytesChain records;
  bool has_more = false;  // records follow that could be read now, in another answer
  storage::CompactionMarks compaction{};
  std::vector<storage::AbortedTransaction> aborted{};  // of `records`, with read_committed
  /// With hides_empty_batches: no record is left up to the end, and `records` is one empty batch
  /// that moves the consumer's position there.
  bool has_only_empty_batch = false;
  Offset lowest_fetch_offset = kNoOffset;  // see Log::lowest_fetch_offset()
};
struct ShardFetchResponse {
  std::uint64_t token = 0;
  std::vector<PartitionFetchResult> parts;
};

/// Tell the asker once when these partitions together have `bytes` more to read than when their
/// high watermarks were as given, or when one of them changes its leader, breaks or goes.
struct WatchRequest {
  ReplyAddress reply_to;
  std::vector<std::pair<TopicPartitionId, Offset>> parts;
  std::uint64_t bytes = 1;
};
struct WatchCancel {
  ReplyAddress reply_to;
};
struct WatchFired {
  std::uint64_t token = 0;
};

/// Kafka's timestamp that asks ListOffsets for the end of the log.
inline constexpr std::int64_t kLatestOffsetTimestamp = -1;

/// ListOffsets of one partition. `timestamp` is Kafka's: -1 latest, -2 earliest, -3 largest
/// timestamp, -4 earliest local; others are times.
struct OffsetLookupRequest {
  ReplyAddress reply_to;
  std::uint32_t slot = 0;
  TopicPartitionId id;
  LeaderEpoch current_leader_epoch = kNoLeaderEpoch;
  std::int64_t timestamp = 0;
  bool read_committed = false;
  /// A replica that does not lead may answer, with an end that no committed record lies behind.
  bool from_follower = false;
  /// A log that has lost committed records to corruption answers kStorageError, not its end.
  bool needs_whole_log = false;
};
struct OffsetLookupResponse {
  std::uint64_t token = 0;
  std::uint32_t slot = 0;
  std::optional<Error> error;
  storage::FoundRecord found;
  /// For the start or end of the log: the offsets from here up to the found one hold no record.
  Offset markers_from = kNoOffset;
};

/// OffsetForLeaderEpoch, DeleteRecords and DescribeLogDirs of one partition.
struct EpochEndRequest {
  ReplyAddress reply_to;
  std::uint32_t slot = 0;
  TopicPartitionId id;
  LeaderEpoch current_leader_epoch = kNoLeaderEpoch;
  LeaderEpoch epoch;
};
struct EpochEndResponse {
  std::uint64_t token = 0;
  std::uint32_t slot = 0;
  std::optional<Error> error;
  storage::LeaderEpochCache::EpochEnd end{kNoLeaderEpoch, kNoOffset};
};
/// DescribeProducers of one partition.
struct ProducerStateRequest {
  ReplyAddress reply_to;
  std::uint32_t slot = 0;
  TopicPartitionId id;
};
struct ProducerStateResponse {
  std::uint64_t token = 0;
  std::uint32_t slot = 0;
  std::optional<Error> error;
  std::vector<std::pair<ProducerId, storage::ProducerEntry>> producers;
};
struct AdvanceLogStartRequest {
  ReplyAddress reply_to;
  std::uint32_t slot = 0;
  TopicPartitionId id;
  Offset offset;           // -1: up to the high watermark
  MonotonicTime deadline;  // when waiting for the other replicas ends with kTimedOut
};
struct AdvanceLogStartResponse {
  std::uint64_t token = 0;
  std::uint32_t slot = 0;
  std::optional<Error> error;
  Offset log_start = kNoOffset;
};
struct ReplicaInfoRequest {
  ReplyAddress reply_to;
  std::uint32_t slot = 0;
  TopicPartitionId id;
};
struct ReplicaInfoResponse {
  std::uint64_t token = 0;
  std::uint32_t slot = 0;
  std::optional<Error> error;
  std::uint64_t bytes = 0;
  std::optional<CompactionStats> compaction;
  std::optional<OpenTransaction> oldest_transaction{};
  ScrubStats scrub{};
};

/// The I/O pool finished what a ColdJob asked for.
struct ColdDone {
  std::uint64_t job_id = 0;
  std::variant<Result<storage::ReadResult>, Result<storage::FoundRecord>, Result<storage::Cut>,
               Result<storage::ScrubStep>>
      result;
};

/// A step of a compaction is done: a segment is ready, or (nothing) the pass is over.
struct CompactionDone {
  CompactionJob job;
  Result<std::optional<storage::Replacement>> next;
};

/// What the directory's writer reports, in its order.
struct WriterReport {
  std::vector<storage::WriterEvent> events;
};

/// PartitionHost handles all of these except the responses, which go to the owners of their tokens.
struct PartitionMessage
    : std::variant<AppendRequest, AppendResponse, ShardFetchRequest, ShardFetchResponse,
                   WatchRequest, WatchCancel, WatchFired, OffsetLookupRequest, OffsetLookupResponse,
                   EpochEndRequest, EpochEndResponse, ProducerStateRequest, ProducerStateResponse,
                   AdvanceLogStartRequest, AdvanceLogStartResponse, ReplicaInfoRequest,
                   ReplicaInfoResponse, ColdDone, CompactionDone, WriterReport> {
  using variant::variant;
};

}  // namespace millrace::broker
