#pragma once

#include <cstdint>
#include <string>
#include <variant>

#include "base/ids.h"
#include "base/result.h"

namespace millrace::broker {

/// A read of stored records has failed, and no repair can begin. The error names the file.
struct UnreadableRecords {
  Error error;
};

/// Compaction of a partition stopped, and is tried again later.
struct FailedCompaction {
  std::string topic;
  TopicPartitionId id;
  Error error;
};

/// A replica with records that cannot be read. Another replica becomes the leader; this one leaves
/// the ISR as soon as enough others are in sync, and copies the records again.
struct CorruptReplica {
  std::string topic;
  TopicPartitionId id;
  std::string reason;
  /// The leader epoch in which the leader has scrubbed its whole log for this replica, if any.
  LeaderEpoch scrubbed_in = kNoLeaderEpoch;
};

/// A replica has rejected a replication message that contradicts its state, and has changed
/// nothing.
struct InconsistentMessage {
  NodeId from;
  std::string topic;
  PartitionIndex partition;
  std::string reason;
};

/// A warning about a partition for the operator. Logged once per process.
struct PartitionWarning {
  std::string topic;
  PartitionIndex partition;
  std::string message;  // the consequence, and what to do
  std::string reason;
};

/// Why the members of a group have to join its next generation.
struct GroupRebalance {
  std::string group_id;
  std::int32_t generation = 0;  // the last one
  std::string reason;
};

/// Something that keeps a mirror from copying, for the node's log.
struct MirrorProblem {
  std::string mirror;
  std::string message;
};

/// A client's attempt to authenticate, for the log. Contains no secrets.
struct AuthenticationReport {
  std::string principal;  // the identity that the client claims; empty if it failed earlier
  std::string mechanism;
  std::string client_host;
  std::string listener;
  std::string refusal;  // why authentication failed; empty on success
};

/// An operation that a client was denied, or a change that it was allowed to make, for the audit
/// log. Contains no secrets.
struct AuditReport {
  enum class Kind : std::uint8_t {
    kDenial,
    kChange,        // the client may create, delete or alter the resource; that can still fail
    kAccessChange,  // the ACL or user that the client asks to change; `rule` is empty
  };
  Kind kind = Kind::kDenial;
  std::string principal;
  std::string client_host;
  std::string api;
  std::string operation;
  std::string resource;
  std::string rule;  // the ACL or setting that decided

  friend bool operator==(const AuditReport&, const AuditReport&) = default;
};

/// A failure of tiered storage. The shard retries.
struct TierProblem {
  std::string message;  // the consequence
  std::string reason;
};

/// Something for the node's log. A shard may repeat a report; the shell limits the lines.
using ShardReport = std::variant<UnreadableRecords, FailedCompaction, CorruptReplica,
                                 InconsistentMessage, PartitionWarning, GroupRebalance,
                                 MirrorProblem, AuthenticationReport, AuditReport, TierProblem>;

}  // namespace millrace::broker
