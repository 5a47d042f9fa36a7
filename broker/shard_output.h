#pragma once

#include <optional>
#include <utility>
#include <vector>

#include "broker/ports.h"
#include "broker/reply_address.h"
#include "broker/sasl/bearer_token.h"
#include "broker/shard_events.h"
#include "controller/metadata/command.h"

namespace millrace::broker {

struct BackupMessage;
struct GroupCoordinatorMessage;
struct MirrorMessage;
struct OutgoingMessage;
struct PartitionMessage;
struct ShareHostMessage;
struct TransactionCoordinatorMessage;

/// The token of the ISR change command, of which one at most is in flight. The tokens of client
/// requests count from 1.
inline constexpr std::uint64_t kIsrToken = UINT64_MAX;
/// The token of the commands that report corrupt replicas. Their responses are ignored.
inline constexpr std::uint64_t kCorruptionReportToken = UINT64_MAX - 1;

/// Everything that the parts of a shard produce while they handle one event. Each list is in the
/// order of production. The Shard owns the output, and drains it after each event.
struct ShardOutput {
  ShardOutput();
  ShardOutput(ShardOutput&&) noexcept;
  ShardOutput& operator=(ShardOutput&&) noexcept;
  ~ShardOutput();

  /// Sends a message to a shard, which may be this one.
  void send(ShardIndex to, PartitionMessage&& message);
  void send(ShardIndex to, GroupCoordinatorMessage&& message);
  void send(ShardIndex to, TransactionCoordinatorMessage&& message);
  void send(ShardIndex to, MirrorMessage&& message);
  void send(ShardIndex to, ShareHostMessage&& message);
  void send(ShardIndex to, BackupMessage&& message);
  void send(ShardIndex to, ShardEvent&& message);

  std::vector<storage::WriteOp> writes;
  std::vector<ColdJob> cold_jobs;
  std::vector<CompactionJob> compactions;
  std::vector<GroupStoreJob> group_store_jobs;
  std::optional<PasswordJob> password_check;
  std::vector<BearerTokenJob> bearer_token_checks;
  std::optional<RecordCheckJob> record_check;
  std::vector<OutgoingMessage> messages;
  std::vector<std::pair<NodeId, ReplicaMessage>> replica_messages;
  std::vector<std::pair<std::uint64_t, controller::Request>> commands;
  std::vector<std::pair<RequestId, Reply>> replies;
  std::vector<TopicPartitionId> released_partitions;
  std::vector<SourceRequest> source_requests;
  std::vector<SourceConnectionId> closed_source_connections;
  std::vector<std::pair<std::uint64_t, storage::ObjectRequest>> object_requests;
  std::vector<ShardReport> reports;

  // Counted since the start; these are not drained.
  std::uint64_t isr_shrinks = 0;
  std::uint64_t isr_expands = 0;
  std::uint64_t damage_found = 0;
};

}  // namespace millrace::broker
