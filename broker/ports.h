#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "base/bytes.h"
#include "base/clock.h"
#include "base/ids.h"
#include "broker/replication/messages.h"
#include "storage/compaction/compaction.h"
#include "storage/read_plan.h"
#include "storage/scrub.h"
#include "storage/truncation.h"
#include "storage/write_op.h"

/// The seam between the broker's cores and whatever runs them: `node` with threads and sockets, the
/// simulator with mailboxes. A Shard is the part of a broker that lives on one loop: the
/// partitions, fetch sessions and pending requests of that loop. Shards share nothing; they send
/// messages, which arrive in order per pair of shards.
namespace millrace::controller {
class MetadataImage;
struct Command;
struct QuorumCommand;
using Request = std::variant<Command, QuorumCommand>;
}  // namespace millrace::controller

namespace millrace::broker {

/// Why the members of a group have to join its next generation.
struct GroupRebalance {
  std::string group_id;
  std::int32_t generation = 0;  // the last one
  std::string reason;
};

struct ShardMessage;  // broker/shard_message.h

using ShardIndex = Strong<struct ShardIndexTag, std::uint16_t>;

/// The moment an event is handled, read once by the shell.
struct Now {
  MonotonicTime mono;
  TimestampMs wall;
};

using ConnectionId = Strong<struct ConnectionIdTag, std::uint64_t>;

/// Names one request until its reply: unique in the process for ever.
struct RequestId {
  ConnectionId connection;
  std::uint64_t sequence = 0;  // order of arrival on the connection; replies leave in this order

  friend bool operator==(const RequestId&, const RequestId&) = default;
};

inline constexpr const char* kAnonymous = "User:ANONYMOUS";

/// Who asks, from where. Filled by the listener (and by SASL as it comes to know more), read by the
/// authorizer and the handlers.
struct RequestContext {
  std::string principal = kAnonymous;
  std::string listener;     // name in the listener map, e.g. PLAINTEXT
  std::string client_host;  // textual address of the peer
  std::string client_id;
  /// False on a listener that asks for authentication until SASL has succeeded: only ApiVersions
  /// and SASL are answered.
  bool is_authenticated = true;
};

/// In place of a request's sequence, in a reply that closes the whole connection.
inline constexpr std::uint64_t kNoRequest = UINT64_MAX;

/// What becomes of a request.
struct Reply {
  enum class Kind {
    kSend,   // send `frame`
    kNone,   // nothing to send (produce with acks=0)
    kClose,  // close the connection; `reason` goes to the log
  };
  Kind kind = Kind::kSend;
  BytesChain frame;  // response header and body, without the 4 bytes of length in front
  std::string reason;
  /// Set when the client has logged in: the connection's later requests come from this principal.
  /// Those under way keep theirs.
  std::optional<std::string> principal;
  /// The connection ends when this and all replies before it have reached the client. Whoever sets
  /// it has said why.
  bool is_last = false;
};

/// A client tried to log in, for the log. Nothing in it is secret.
struct LoginReport {
  std::string principal;  // whom the client calls itself; empty where it did not come so far
  std::string mechanism;
  std::string client_host;
  std::string listener;
  std::string refusal;  // why it failed; empty: it did not
};

/// What a client was denied, or allowed to change, for the audit log. Nothing in it is secret.
struct AuditReport {
  enum class Kind : std::uint8_t {
    kDenial,
    kChange,        // it may create, delete or alter the resource; that can still fail
    kAccessChange,  // which ACL or user it asks to change; has no rule
  };
  Kind kind = Kind::kDenial;
  std::string principal;
  std::string client_host;
  std::string api;
  std::string operation;
  std::string resource;
  std::string rule;  // what decided

  friend bool operator==(const AuditReport&, const AuditReport&) = default;
};

/// Looks through segments, one after the other, for the first record with at least `timestamp`.
struct FindByTime {
  std::vector<storage::ReadPlan> plans;
  TimestampMs timestamp;
};

/// Work that waits for the disk; carried out on the I/O pool by run_cold, answered by ColdDone.
struct ColdJob {
  std::uint64_t id;
  std::variant<storage::ReadPlan, FindByTime, storage::TruncationPlan, storage::ScrubPlan> work;
};
/// A pass of compaction over one log, for one step: until a segment is ready, or the pass is over.
/// Answered by CompactionDone.
struct CompactionJob {
  std::unique_ptr<storage::Compaction> pass;
  /// Set by whoever runs it when the pass begins, and kept until it is over: of all shards of a
  /// node one has its turn.
  std::shared_ptr<const void> turn;
  /// What the pass may read and write; log.cleaner.io.max.bytes.per.second when it began.
  double bytes_per_second = 1e8;
};
/// Compaction of a partition stopped, and is tried again later.
struct FailedCompaction {
  std::string topic;
  TopicPartitionId id;
  Error error;
};

/// A replica with records that cannot be read: another one leads, and this one leaves the ISR as
/// soon as enough others are in sync, and copies them again.
struct DamagedReplica {
  std::string topic;
  TopicPartitionId id;
  std::string reason;
  /// In which the leader has read its whole log for this replica, if it has.
  LeaderEpoch scrubbed_in = kNoLeaderEpoch;
};

struct ColdDone;        // broker/partition/messages.h
struct GroupStoreJob;   // broker/groups/group_store.h
struct RecordCheckJob;  // broker/record_check.h
struct PasswordJob;     // broker/sasl/password_check.h
/// Any thread; blocks.
ColdDone run_cold(storage::FileSystem& files, const ColdJob& job, storage::ReadMemory& memory);

/// Something about a partition that the operator has to know; it is logged once in a process.
struct PartitionWarning {
  std::string topic;
  PartitionIndex partition;
  std::string message;  // what follows from it, and what to do
  std::string reason;
};

/// What a shard may ask of its surroundings. All calls return at once, and none calls back into the
/// shard: answers come later as messages. Only called from the shard's own loop.
class ShardPorts {
 public:
  virtual ~ShardPorts() = default;

  virtual void reply(RequestId request, Reply reply) = 0;
  /// `to` may be the sender itself.
  virtual void send(ShardIndex to, ShardMessage message) = 0;
  /// Hands an operation to the writer of the partition's log directory; order is kept.
  virtual void write(storage::WriteOp op) = 0;
  virtual void run_cold(ColdJob job) = 0;
  virtual void run_compaction(CompactionJob job) = 0;
  virtual void on_failed_compaction(const FailedCompaction& /*failed*/) {}
  /// The partition is deleted or no longer assigned here: its log is destroyed, no further
  /// operation for it comes from this shard, and its directory may go.
  virtual void let_go(TopicPartitionId id) = 0;
  /// Stored records cannot be read, or are not what was written; `why` names the file. Comes with
  /// every attempt: clients are told each time, the operator has to be told once.
  virtual void on_unreadable(const Error& why) = 0;
  /// The controller is asked to relieve it.
  virtual void on_damaged_replica(const DamagedReplica& /*replica*/) {}
  /// Hands a request to the node that leads the quorum; answered by CommandDone with `token`.
  virtual void submit(std::uint64_t token, controller::Request request) = 0;
  /// To the same partition on another node. Lost without a word when there is no stream: both ends
  /// learn of that by ReplicaStreamChanged.
  virtual void replicate(NodeId to, ReplicaMessage message) = 0;
  /// Another node told of a replica what cannot be, and nothing was done. May come again and again:
  /// the operator has to be told once.
  virtual void on_refused_replica(const Error& why) = 0;
  /// Answered by GroupStoreDone with the job's token, in order.
  virtual void run_store(GroupStoreJob job) = 0;
  /// For the I/O pool; answered by PasswordChecked. One at a time.
  virtual void check_password(PasswordJob job) = 0;
  /// For the I/O pool; answered by RecordsChecked. One at a time.
  virtual void check_records(RecordCheckJob job) = 0;
  virtual void on_login(const LoginReport& /*report*/) {}
  virtual void on_audit(const AuditReport& /*report*/) {}
  /// Members of a group join anew, for the log.
  virtual void on_rebalance(const GroupRebalance& /*rebalance*/) {}
  /// The shard has freed memory that it will not need again soon.
  virtual void return_memory() {}
  virtual void on_warning(const PartitionWarning& /*warning*/) {}
};

}  // namespace millrace::broker
