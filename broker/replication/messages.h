#pragma once

#include <cstdint>
#include <string>
#include <variant>
#include <vector>

#include "base/bytes.h"
#include "base/ids.h"
#include "broker/replication/transaction_messages.h"
#include "storage/retention_forecast.h"
#include "storage/write_op.h"

/// What the leader and a follower of one partition tell each other. Plain values: node/replication
/// turns them into frames (docs/formats/replication.md), the simulator delays and loses them.
///
/// A follower attaches, is told where to begin, and is sent data from then on; it acknowledges what
/// is durable. Messages about one partition arrive in the order sent, or the stream is lost and
/// both sides are told; those of in-sync replicas may overtake others.
namespace millrace::broker {

/// One attachment of a follower to its leader. The follower counts them; what belongs to an older
/// one is dropped and counted by whoever gets it.
using SessionNumber = Strong<struct SessionNumberTag, std::uint64_t>;

/// In-sync data leaves first: a follower that catches up must not delay acknowledgements.
enum class DataClass : std::uint8_t { kInSync = 0, kCatchUp = 1 };

/// Bytes of each class that may be under way to a node from one shard of the leader.
struct ReplicationWindow {
  std::uint32_t in_sync_bytes = 0;
  std::uint32_t catch_up_bytes = 0;
  friend bool operator==(const ReplicationWindow&, const ReplicationWindow&) = default;
};

// --- From a follower ---

/// "I am a follower of this partition in this epoch, and this is my log." Who led before says by it
/// that all its records are at the new leader, or will not come. A leader that does not know the
/// epoch yet answers when it does.
struct AttachRequest {
  TopicPartitionId id;
  LeaderEpoch leader_epoch;  // that the follower knows of
  SessionNumber session;
  BrokerEpoch broker_epoch;  // of the follower's incarnation; none: its replica is about to go
  Offset log_start;
  LeaderEpoch last_epoch = kNoLeaderEpoch;  // of its last record
  Offset log_end;
  Offset acked_end;
  /// False while its disk is full: it is told of the log start and nothing else, which frees space.
  bool has_room = true;
  ReplicationWindow window;  // the newest one told holds for the whole node
  /// Of storage::CompactionMarks: deletions below may be gone, in the log that this one is a copy
  /// of.
  Offset purged_end{0};
  /// Whether ReplicaAck::log_start will tell of later log starts.
  bool tells_log_start = false;
  /// Its disk is slow: it is in the ISR only where it is needed.
  bool is_slow = false;
  friend bool operator==(const AttachRequest&, const AttachRequest&) = default;
};

/// Everything below `acked_end` counts towards a commit: it is durable, or written where the topic
/// has millrace.durability=memory.
struct ReplicaAck {
  TopicPartitionId id;
  LeaderEpoch leader_epoch;
  SessionNumber session;
  Offset acked_end;
  /// Bytes of data that the follower has done with since its last ack, of this attachment or an
  /// older one, appended or dropped: they no longer count as under way.
  DataClass data_class = DataClass::kInSync;
  std::uint64_t taken_bytes = 0;
  /// Of the follower's log; kNoOffset: as it was told last.
  Offset log_start = kNoOffset;
  bool is_slow = false;  // see AttachRequest
  friend bool operator==(const ReplicaAck&, const ReplicaAck&) = default;
};

/// From the coordinator of a group to whoever leads a partition, for millrace.retention.groups: the
/// group has committed this offset. `session` means nothing.
struct GroupProgress {
  TopicPartitionId id;
  LeaderEpoch leader_epoch;  // that the coordinator knows of
  SessionNumber session;
  std::string group;
  Offset committed;
  friend bool operator==(const GroupProgress&, const GroupProgress&) = default;
};

/// From a coordinator of groups to whoever leads a partition, for metrics: what is unread from
/// these committed offsets on? `session` is the shard that asks. Only a leader that knows its end
/// answers.
struct LagRequest {
  TopicPartitionId id;
  LeaderEpoch leader_epoch;  // that the coordinator knows of
  SessionNumber session;
  std::vector<Offset> committed;
  friend bool operator==(const LagRequest&, const LagRequest&) = default;
};

/// From a damaged follower whose leader is the only other in-sync replica: before it drops records,
/// the leader has to read its whole log. Repeated until it is answered. `session` means nothing.
struct ScrubRequest {
  TopicPartitionId id;
  LeaderEpoch leader_epoch;
  SessionNumber session;
  friend bool operator==(const ScrubRequest&, const ScrubRequest&) = default;
};

// --- From a leader ---

/// The leader has read its whole log since it was asked, and found no damage.
struct ScrubResponse {
  TopicPartitionId id;
  LeaderEpoch leader_epoch;
  SessionNumber session;
  friend bool operator==(const ScrubResponse&, const ScrubResponse&) = default;
};

struct LagResponse {
  TopicPartitionId id;
  LeaderEpoch leader_epoch;
  SessionNumber session;  // of the question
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
  kUnknownEpoch = 4,  // ... newer, and the leader does not keep the question: attach again
  kNotHere = 5,       // not the leader, or its log is out of use: attach again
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

/// Whole batches, or none: then only high watermark and log start are told.
struct ReplicaData {
  TopicPartitionId id;
  LeaderEpoch leader_epoch;
  SessionNumber session;
  Offset from;  // where the follower's log ends when it gets this
  Offset high_watermark;
  Offset log_start;
  DataClass data_class = DataClass::kInSync;
  /// Over topic id, partition and the header of each batch: see run_checksum().
  std::uint32_t checksum = 0;
  BytesChain batches;
  storage::CompactionMarks compaction{};  // of the leader's log
  friend bool operator==(const ReplicaData&, const ReplicaData&) = default;
};

// --- Between leaders ---

/// A request or an answer from the leader of one partition to the leader of another, on any node.
/// Both travel on the sender's own stream, in order, and may be lost. `session` numbers the
/// request.
struct TransactionMessage {
  TopicPartitionId id;
  LeaderEpoch leader_epoch;  // that the sender knows of
  SessionNumber session;
  TopicPartitionId sender;
  LeaderEpoch sender_epoch;
  TransactionBody body;

  [[nodiscard]] TransactionMessage reply(TransactionBody answer) const {
    return {sender, sender_epoch, session, id, leader_epoch, std::move(answer)};
  }
  friend bool operator==(const TransactionMessage&, const TransactionMessage&) = default;
};

using ReplicaMessage =
    std::variant<AttachRequest, ReplicaAck, AttachResponse, ReplicaData, GroupProgress, LagRequest,
                 LagResponse, TransactionMessage, ScrubRequest, ScrubResponse>;

/// Messages from one node for partitions of one shard, in order.
struct ReplicaMessages {
  NodeId from;
  std::vector<ReplicaMessage> messages;
};

/// The stream that this node, as a follower, opened to `node`, or (`is_leader` false) the one that
/// `node` opened to this node, is there or gone. What was under way on a lost one is lost.
struct ReplicaStreamChanged {
  NodeId node;
  bool is_leader = false;  // whether `node` is the leader's side of the stream
  bool is_connected = false;
};

/// Whether a message goes from a follower to its leader, which says on which stream it travels.
[[nodiscard]] inline bool is_for_leader(const ReplicaMessage& message) {
  return std::holds_alternative<AttachRequest>(message) ||
         std::holds_alternative<ReplicaAck>(message) ||
         std::holds_alternative<GroupProgress>(message) ||
         std::holds_alternative<LagRequest>(message) ||
         std::holds_alternative<ScrubRequest>(message) ||
         std::holds_alternative<TransactionMessage>(message);
}

}  // namespace millrace::broker
