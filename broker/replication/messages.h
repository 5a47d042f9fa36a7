#pragma once

#include <cstdint>
#include <string>
#include <variant>
#include <vector>

#include "base/bytes.h"
#include "base/ids.h"
#include "broker/replication/share_messages.h"
#include "broker/replication/transaction_messages.h"
#include "storage/log/retention_forecast.h"
#include "storage/write_op.h"

/// The messages between the leader and a follower of one partition. They are plain values:
/// node/replication turns them into frames (docs/formats/replication.md), and the simulator delays
/// and loses them.
///
/// A follower attaches, the leader responds with the offset to begin at and then sends data, and
/// the follower acknowledges what is durable. Messages about one partition arrive in the order
/// sent, or else the stream is lost and both sides are notified. Messages for in-sync replicas may
/// overtake others.
namespace millrace::broker {

/// Identifies one attachment of a follower to its leader. The follower numbers its sessions. The
/// receiver drops a message of an older session, but still counts the message's bytes for flow
/// control.
using SessionNumber = Strong<struct SessionNumberTag, std::uint64_t>;

/// The priority of replicated data. Data for in-sync followers is sent first, so that a follower
/// that catches up does not delay acknowledgements.
enum class DataClass : std::uint8_t { kInSync = 0, kCatchUp = 1 };

/// The flow-control window of a follower's node: for each DataClass, how many bytes one shard of
/// the leader may have in flight to that node.
struct ReplicationWindow {
  std::uint32_t in_sync_bytes = 0;
  std::uint32_t catch_up_bytes = 0;
  friend bool operator==(const ReplicationWindow&, const ReplicationWindow&) = default;
};

// --- From a follower ---

/// Starts a follower's session in this leader epoch, and describes the follower's log. If the
/// sender is the previous leader, the request also signals that it has stopped sending its
/// remaining records to the new leader. A leader that does not know the epoch yet responds once its
/// metadata has the epoch.
struct AttachRequest {
  TopicPartitionId id;
  LeaderEpoch leader_epoch;  // the latest one that the follower knows
  SessionNumber session;
  BrokerEpoch broker_epoch;  // of the follower's incarnation; none if its replica is being removed
  Offset log_start;
  LeaderEpoch last_epoch = kNoLeaderEpoch;  // of its last record
  Offset log_end;
  Offset acked_end;
  /// False while the follower's disk is full. The leader then sends no records, but still sends its
  /// log start offset, which frees space.
  bool has_room = true;
  ReplicationWindow window;  // the latest window applies to the follower's whole node
  /// From storage::CompactionMarks: tombstones below this offset may have been removed from the log
  /// that the follower copied from.
  Offset purged_end{0};
  /// Whether the follower will report later log start offsets in ReplicaAck::log_start.
  bool reports_log_start = false;
  /// The follower's disk is slow, so it should be in the ISR only if it is needed there.
  bool is_slow = false;
  friend bool operator==(const AttachRequest&, const AttachRequest&) = default;
};

/// A follower's acknowledgement of all records below `acked_end`: they are durable on the follower,
/// or written if the topic has millrace.durability=memory.
struct ReplicaAck {
  TopicPartitionId id;
  LeaderEpoch leader_epoch;
  SessionNumber session;
  Offset acked_end;
  /// The credit that the follower returns: the bytes that it has written or dropped since its last
  /// ack, under any SessionNumber. They no longer count as in flight.
  DataClass data_class = DataClass::kInSync;
  std::uint64_t taken_bytes = 0;
  /// The follower's log start offset; kNoOffset means unchanged.
  Offset log_start = kNoOffset;
  bool is_slow = false;  // see AttachRequest
  /// Consumers fetch from the follower, so it needs each new high watermark at once.
  bool has_consumers = false;
  friend bool operator==(const ReplicaAck&, const ReplicaAck&) = default;
};

/// From the coordinator of a group to the leader of a partition, for millrace.retention.groups: the
/// group has committed this offset. `session` is unused.
struct GroupProgress {
  TopicPartitionId id;
  LeaderEpoch leader_epoch;  // the latest one that the coordinator knows
  SessionNumber session;
  std::string group;
  Offset committed;
  friend bool operator==(const GroupProgress&, const GroupProgress&) = default;
};

/// From a group coordinator to the leader of a partition, for metrics: asks how far each offset in
/// `committed` is behind the high watermark. `session` is the index of the requesting shard. A new
/// leader ignores the request until all records of earlier leaders are committed.
struct LagRequest {
  TopicPartitionId id;
  LeaderEpoch leader_epoch;  // the latest one that the coordinator knows
  SessionNumber session;
  std::vector<Offset> committed;

  /// The backup before a deletion names one offset twice, which older nodes accept. The leader
  /// ignores that request until it refuses records and has committed its whole log.
  [[nodiscard]] bool awaits_final_end() const {
    return committed.size() == 2 && committed[0] == committed[1];
  }
  friend bool operator==(const LagRequest&, const LagRequest&) = default;
};

/// From a corrupt follower whose leader is the only other in-sync replica: the leader has to scrub
/// its whole log before the follower truncates records. Repeated until the leader responds.
/// `session` is unused.
struct ScrubRequest {
  TopicPartitionId id;
  LeaderEpoch leader_epoch;
  SessionNumber session;
  friend bool operator==(const ScrubRequest&, const ScrubRequest&) = default;
};

// --- From a leader ---

/// The leader has scrubbed its whole log since the request, and has found no corruption.
struct ScrubResponse {
  TopicPartitionId id;
  LeaderEpoch leader_epoch;
  SessionNumber session;
  friend bool operator==(const ScrubResponse&, const ScrubResponse&) = default;
};

struct LagResponse {
  TopicPartitionId id;
  LeaderEpoch leader_epoch;
  SessionNumber session;  // of the request
  Offset log_start;
  Offset high_watermark;
  struct Unread {
    Offset committed;
    storage::RecordForecast forecast;  // of the first unread record that the log has
    std::int64_t markers = 0;          // offsets from `committed` on that hold no record
    friend bool operator==(const Unread&, const Unread&) = default;
  };
  std::vector<Unread> unread;
  friend bool operator==(const LagResponse&, const LagResponse&) = default;
};

enum class AttachOutcome : std::uint8_t {
  kStart = 0,         // data follows from `offset`, which is the follower's log end
  kDiverged = 1,      // the leader's records of `epoch` end at `offset`: truncate, attach again
  kReset = 2,         // start again empty at `offset`, the leader's log start; attach again
  kFenced = 3,        // the follower's epoch is older than the leader's: wait for metadata
  kUnknownEpoch = 4,  // the follower's epoch is newer and the request is not kept: attach again
  kNotHere = 5,       // not the leader, or its log is offline: attach again
};

struct AttachResponse {
  TopicPartitionId id;
  LeaderEpoch leader_epoch;
  SessionNumber session;
  AttachOutcome outcome = AttachOutcome::kNotHere;
  Offset offset = kNoOffset;
  LeaderEpoch epoch = kNoLeaderEpoch;
  std::int64_t markers_before = 0;  // with kReset: offsets directly below `offset` without a record
  friend bool operator==(const AttachResponse&, const AttachResponse&) = default;
};

/// Whole record batches from the leader to a follower. A message without batches only updates the
/// high watermark and the log start offset.
struct ReplicaData {
  TopicPartitionId id;
  LeaderEpoch leader_epoch;
  SessionNumber session;
  Offset from;  // the log end offset that the follower must have to append `batches`
  Offset high_watermark;
  Offset log_start;
  DataClass data_class = DataClass::kInSync;
  /// Covers topic id, partition and the header of each batch: see batches_checksum().
  std::uint32_t checksum = 0;
  BytesChain batches;
  storage::CompactionMarks compaction{};  // of the leader's log
  friend bool operator==(const ReplicaData&, const ReplicaData&) = default;
};

// --- Between leaders ---

/// A request or a response from the leader of one partition to the leader of another, on any node.
/// Requests and responses both travel on the stream that the sender has opened, in order, and may
/// be lost. `session` is the number of the request.
struct TransactionMessage {
  TopicPartitionId id;
  LeaderEpoch leader_epoch;  // of partition `id`, as far as the sender knows
  SessionNumber session;
  TopicPartitionId sender;
  LeaderEpoch sender_epoch;
  TransactionBody body;

  [[nodiscard]] TransactionMessage reply(TransactionBody answer) const {
    return {sender, sender_epoch, session, id, leader_epoch, std::move(answer)};
  }
  friend bool operator==(const TransactionMessage&, const TransactionMessage&) = default;
};

/// A request about one share-partition for the leader of partition `id`, or its response. They
/// travel like a TransactionMessage. A response repeats the fields of its request, except `group`.
/// `session` identifies the requesting process, and `leader_epoch` is unused.
struct ShareMessage {
  TopicPartitionId id;
  LeaderEpoch leader_epoch;
  SessionNumber session;
  std::uint16_t reply_shard = 0;
  std::uint64_t reply_token = 0;
  std::string group;
  TopicPartitionId partition;
  ShareBody body;
  friend bool operator==(const ShareMessage&, const ShareMessage&) = default;
};

using ReplicaMessage =
    std::variant<AttachRequest, ReplicaAck, AttachResponse, ReplicaData, GroupProgress, LagRequest,
                 LagResponse, TransactionMessage, ScrubRequest, ScrubResponse, ShareMessage>;

/// Messages from one node for partitions of one shard, in order.
struct ReplicaMessages {
  NodeId from;
  std::vector<ReplicaMessage> messages;
};

/// Reports that a replication stream to `node` was connected or lost. If `is_leader` is true, this
/// node opened the stream as a follower of `node`; otherwise `node` opened it as a follower of this
/// node. Messages in flight on a lost stream are lost.
struct ReplicaStreamChanged {
  NodeId node;
  bool is_leader = false;  // whether `node` is the leader's side of the stream
  bool is_connected = false;
};

/// Whether the message is addressed to a partition's leader. Such a message travels on the stream
/// that the sender has opened; any other message travels on the stream that the receiver has
/// opened.
[[nodiscard]] inline bool is_for_leader(const ReplicaMessage& message) {
  return std::holds_alternative<AttachRequest>(message) ||
         std::holds_alternative<ReplicaAck>(message) ||
         std::holds_alternative<GroupProgress>(message) ||
         std::holds_alternative<LagRequest>(message) ||
         std::holds_alternative<ScrubRequest>(message) ||
         std::holds_alternative<TransactionMessage>(message) ||
         std::holds_alternative<ShareMessage>(message);
}

}  // namespace millrace::broker
