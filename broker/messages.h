#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <variant>
#include <vector>

#include "base/clock.h"
#include "base/ids.h"
#include "broker/groups/group_requests.h"
#include "broker/groups/group_store.h"
#include "broker/ports.h"
#include "broker/record_check.h"
#include "broker/sasl/password_check.h"
#include "broker/shard_config.h"
#include "broker/transactions/transaction.h"
#include "broker/transactions/transaction_claim.h"
#include "proto/kafka/records/validate.h"
#include "storage/log.h"
#include "storage/read_plan.h"
#include "storage/write_op.h"

/// What one shard, the directory's writer, the I/O pool or the controller tells a shard. Plain
/// values: the simulator may delay them. `asker` and `token` say whom to answer; `slot` is the
/// asker's own mark.
namespace millrace::controller {
class MetadataImage;
struct CommandResult;
}  // namespace millrace::controller

namespace millrace::broker {

/// Names a pending request on the shard that has it.
struct ReplyAddress {
  ShardIndex shard;
  std::uint64_t token = 0;
};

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

/// A request about one group, for the shard that has its partition of __consumer_offsets.
struct GroupCoordinatorRequest {
  ReplyAddress reply_to;
  std::uint32_t slot = 0;
  TopicPartitionId id;  // of __consumer_offsets
  GroupClient client;
  std::int16_t version = 0;
  GroupRequest request;
};
struct GroupCoordinatorResponse {
  std::uint64_t token = 0;
  std::uint32_t slot = 0;
  GroupResponse response;
};
/// The groups that a shard coordinates, in these states; all without any.
struct ShardGroupsRequest {
  ReplyAddress reply_to;
  std::uint32_t slot = 0;
  std::vector<std::string> states;
};
struct ShardGroupsResponse {
  std::uint64_t token = 0;
  std::uint32_t slot = 0;
  kafka::KafkaError error = kafka::KafkaError::kNone;
  std::vector<kafka::ListGroupsResponse::ListedGroup> groups;
};

/// A request about one transactional id, for the shard that has its partition of
/// __transaction_state.
struct TransactionCoordinatorRequest {
  ReplyAddress reply_to;
  TopicPartitionId id;
  std::string transactional_id;
  TransactionRequest request;
  std::optional<ConnectionId> connection;  // see TransactionCoordinator::on_request
};
struct TransactionOutcome {
  kafka::KafkaError error = kafka::KafkaError::kNone;
  kafka::ProducerIdAndEpoch producer{};  // that the client goes on with
  bool is_late = false;                  // the client has used a newer connection since
};
struct TransactionCoordinatorResponse {
  std::uint64_t token = 0;
  TransactionOutcome outcome;
};
struct TransactionStateRequest {
  ReplyAddress reply_to;
  std::uint32_t slot = 0;
  TopicPartitionId id;
  std::string transactional_id;
};
struct TransactionStateResponse {
  std::uint64_t token = 0;
  std::uint32_t slot = 0;
  kafka::KafkaError error = kafka::KafkaError::kNone;
  Transaction transaction;
};
/// The transactional ids that a shard coordinates.
struct ShardTransactionsRequest {
  ReplyAddress reply_to;
  std::uint32_t slot = 0;
};
struct ListedTransaction {
  std::string transactional_id;
  ProducerId producer_id;
  TransactionState state;
  TimestampMs started_at;
};
struct ShardTransactionsResponse {
  std::uint64_t token = 0;
  std::uint32_t slot = 0;
  bool is_loading = false;  // some are missing
  std::vector<ListedTransaction> transactions;
};
/// An operator's abort marker for one partition. Answered by AppendResponse.
struct AbortTransactionRequest {
  ReplyAddress reply_to;
  std::uint32_t slot = 0;
  TopicPartitionId id;
  LeaderEpoch leader_epoch;
  kafka::ProducerIdAndEpoch producer;
  LeaderEpoch coordinator_epoch;
};

/// Which partitions of the sender cannot be served from its disk: damaged, lost, or in a directory
/// that is out of use. Sent to every shard when it changes, because any shard answers Metadata.
struct OfflineChanged {
  ShardIndex from;
  std::set<TopicPartitionId> offline;
};

/// The I/O pool finished what a ColdJob asked for.
struct ColdDone {
  std::uint64_t token = 0;
  std::variant<Result<storage::ReadResult>, Result<storage::FoundRecord>, Result<storage::Cut>,
               Result<storage::ScrubStep>>
      result;
};

/// A step of a compaction is done: a segment is ready, or (nothing) the pass is over.
struct CompactionDone {
  CompactionJob job;
  Result<std::optional<storage::Replacement>> next;
};

/// The controller finished a command.
struct CommandDone {
  std::uint64_t token = 0;
  std::shared_ptr<const controller::CommandResult> result;
};

/// A log of this shard, recovered or new.
struct OpenedLog {
  TopicPartitionId id;
  std::string topic;
  std::unique_ptr<storage::Log> log;
};

/// A new metadata image, with the logs that this shard owns from it on. A partition of the image
/// that is assigned here, owned by this shard and has no log is lost or its directory is out of
/// use. A shard answers no request before the first one.
struct MetadataPublished {
  std::shared_ptr<const controller::MetadataImage> image;
  std::vector<OpenedLog> opened;
  /// What was created at this metadata offset or later has no directory here yet: another message
  /// brings its logs.
  Offset made_end{INT64_MAX};
};

/// Whether the controller has answered this node within its session.
struct ControllerSilence {
  bool is_silent;
};

/// The state of this node's disk; both texts are empty while it is healthy.
struct DiskSlowness {
  /// Why the disk counts as slow beside those of the other nodes, so that the node is demoted.
  std::string reason;
  /// Which operation hangs. Without a `reason` the node only reports that.
  std::string hang{};
};

/// What the directory's writer reports, in its order.
struct WriterReport {
  std::vector<storage::WriterEvent> events;
};

struct ShardMessage {
  std::variant<AppendRequest, AppendResponse, ShardFetchRequest, ShardFetchResponse, WatchRequest,
               WatchCancel, WatchFired, OffsetLookupRequest, OffsetLookupResponse, EpochEndRequest,
               EpochEndResponse, ProducerStateRequest, ProducerStateResponse,
               AdvanceLogStartRequest, AdvanceLogStartResponse, ReplicaInfoRequest,
               ReplicaInfoResponse, GroupCoordinatorRequest, GroupCoordinatorResponse,
               ShardGroupsRequest, ShardGroupsResponse, GroupStoreDone, OfflineChanged, ColdDone,
               CompactionDone, CommandDone, PasswordChecked, MetadataPublished, ControllerSilence,
               WriterReport, ReplicaMessages, ReplicaStreamChanged, LagResponse,
               TransactionCoordinatorRequest, TransactionCoordinatorResponse,
               TransactionStateRequest, TransactionStateResponse, ShardTransactionsRequest,
               ShardTransactionsResponse, AbortTransactionRequest, DiskSlowness, RecordsChecked>
      body;
};

/// The shard that owns a partition: a pure function, the same in every process and on every start.
ShardIndex shard_of(const TopicPartitionId& id, std::size_t shard_count);

}  // namespace millrace::broker
