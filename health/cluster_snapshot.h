#pragma once

#include <absl/container/inlined_vector.h>

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/ids.h"
#include "health/node_health.h"

namespace millrace::health {

/// A registered broker.
struct BrokerState {
  NodeId id;
  std::string rack;  // empty if the broker has none
  bool is_fenced = false;
  bool is_demoted = false;
  bool is_cordoned = false;
};

/// A voter is missing if the quorum leader has not heard from the voter for this long, or has never
/// heard from it.
inline constexpr std::int64_t kVoterSilentMs = 10'000;

/// The replication state of one voter or observer of the metadata quorum. Fields that the cluster
/// does not report are empty.
struct QuorumReplica {
  NodeId node;
  std::string_view role;  // "leader", "voter" or "observer"
  std::optional<std::string> directory_id;
  std::optional<std::int64_t> log_end_offset;
  std::optional<std::int64_t> lag;  // behind the leader's log
  std::optional<std::int64_t> last_fetch_ms_ago;
  std::optional<std::int64_t> last_caught_up_ms_ago;

  [[nodiscard]] bool is_silent() const {
    return role != "leader" && last_fetch_ms_ago.value_or(kVoterSilentMs + 1) > kVoterSilentMs;
  }
};

/// Whether the voter is the quorum leader or has answered it within kVoterSilentMs. The last fetch
/// time alone does not show this: a new leader at first reports a recent time for every voter. It
/// reports a log end offset only for voters that have answered, so that offset is required too.
inline bool is_active_voter(const QuorumReplica& voter) {
  return voter.role == "leader" || (!voter.is_silent() && voter.log_end_offset.has_value());
}

/// The smallest number of voters that is a majority.
inline std::size_t majority_of(std::size_t voters) {
  return voters / 2 + 1;
}

/// The voters of the metadata quorum.
struct QuorumState {
  NodeId leader = kNoNode;  // kNoNode while the quorum has no leader
  std::vector<QuorumReplica> voters;
  /// False if the snapshot's source lacks the voters' last fetch times. No voter is then reported
  /// as missing.
  bool has_fetch_times = true;
};

struct PartitionState {
  PartitionIndex index;
  NodeId leader = kNoNode;
  absl::InlinedVector<NodeId, 4> replicas;
  absl::InlinedVector<NodeId, 4> isr;
  /// The min.insync.replicas in force, which is at most the number of replicas.
  int min_isr = 1;
  /// The number of replicas. During a reassignment, the smaller of the old and the new replication
  /// factor, if the snapshot's source knows both.
  int replication_factor = 0;
};

struct TopicState {
  std::string name;
  std::optional<int> min_insync_replicas;  // not set if DescribeConfigs is not authorized
  std::vector<PartitionState> partitions;  // by index
  TopicId id{};                            // zero if the cluster has no topic ids
};

/// A transaction that is open in a partition for longer than transaction.max.timeout.ms.
struct LateTransaction {
  std::string topic;
  PartitionIndex partition;
  ProducerId producer;
  Offset first_offset;
};

/// A partition whose leader is alive but cannot use all or part of the log: the disk failed or was
/// full, or the log is corrupt.
struct OfflineLog {
  std::string topic;
  PartitionIndex partition;
  NodeId leader;

  friend bool operator==(const OfflineLog&, const OfflineLog&) = default;
};

/// A replica with records that cannot be read.
struct ReplicaDamage {
  std::string topic;
  PartitionIndex partition;
  NodeId node;
  std::string what;          // the file and byte position of the corruption
  bool waits = false;        // the repair cannot begin yet
  std::size_t replicas = 1;  // the partition's replica count; `in_sync` is its ISR size
  std::size_t in_sync = 1;
};

/// An ACL whose host is a network (a CIDR range) instead of one address.
struct NetworkAcl {
  std::string network;
  std::string description;  // the whole ACL in words
};

/// Empty in a cluster that makes no backups.
struct BackupState {
  std::int64_t unprotected_ms = -1;  // since the newest complete backup, or since the first began
  std::int64_t interval_ms = 0;
  std::vector<std::string> topics_without_backup{};
  std::vector<std::string> restoring_topics{};
};

/// The node that holds the turn for maintenance.
struct MaintenanceState {
  NodeId node;
  std::int64_t held_ms = 0;
  std::string reason{};
};

using NamedPartition = std::pair<std::string, PartitionIndex>;  // topic, partition

/// The start offset or the end offset of a partition's log, used to compute the lag of consumer
/// groups.
struct LogBound {
  Offset offset;
  Offset markers_from;  // the offsets from here up to `offset` hold transaction markers, no records

  /// Returns the number of offsets from `committed` to this bound, or 0 if only transaction markers
  /// lie between them.
  [[nodiscard]] std::int64_t records_behind(Offset committed) const {
    return committed >= markers_from ? 0 : offset - committed;
  }
};

/// The state of a cluster at one moment, as plain data. The command-line tool fills a snapshot from
/// Kafka responses; a node fills one from its metadata image. Fields that the source does not know
/// stay empty, and produce no health reason.
struct ClusterSnapshot {
  // From the cluster's metadata.
  std::vector<BrokerState> brokers;  // by id
  QuorumState quorum;
  std::vector<TopicState> topics;  // by name
  /// ACLs that match no client because millrace.version is too low for networks.
  std::vector<NetworkAcl> unenforced_acls;
  BackupState backups;
  std::optional<MaintenanceState> maintenance;

  // From the individual nodes; see node_reports.h.
  std::map<NodeId, NodeCondition> conditions;
  std::set<NodeId> unreachable;
  std::map<NodeId, std::string> unreachable_leaders;  // with the error
  std::vector<OfflineLog> offline_logs;
  std::vector<ReplicaDamage> damaged_replicas;
  std::vector<LateTransaction> late_transactions;

  // For the lag of consumer groups.
  std::map<NamedPartition, LogBound> log_starts;
  std::map<NamedPartition, LogBound> log_ends;
  /// The timestamp of the first record at or after an offset.
  std::map<std::pair<NamedPartition, Offset>, TimestampMs> record_times;
};

}  // namespace millrace::health
