#pragma once

#include <optional>
#include <utility>
#include <vector>

#include "broker/messages.h"
#include "broker/ports.h"
#include "controller/metadata/command.h"

namespace millrace::broker {

/// Whether a read that failed so will fail again: see ShardPorts::on_unreadable.
inline bool says_unreadable(const Error& error) {
  return error.code == ErrorCode::kCorruptMessage || error.code == ErrorCode::kIo;
}

/// Stored records that could not be read.
struct Unreadable {
  TopicPartitionId id;
  Offset from;  // what was asked for: they are there or follow
  Error why;
};

/// A log to be cut: answered by Partition::on_cut.
struct CutPlan {
  TopicPartitionId id;
  storage::TruncationPlan plan;
};

/// What the partitions of a shard want done, in order. Filled while one event is handled, emptied
/// by the Shard when it is done.
struct Outbox {
  std::vector<storage::WriteOp> writes;
  std::vector<std::pair<ShardIndex, ShardMessage>> messages;
  std::vector<ColdJob> cold_jobs;
  std::vector<TopicPartitionId> let_go;
  std::vector<Unreadable> unreadable;  // see ShardPorts::on_unreadable
  std::vector<DamagedReplica> damaged;
  std::vector<std::pair<NodeId, ReplicaMessage>> replica_messages;
  std::vector<CutPlan> cuts;
  std::optional<controller::AlterPartitions> alter_partitions;  // answered by on_isr_done
  std::vector<CompactionJob> compactions;
  std::vector<FailedCompaction> failed_compactions;
  std::vector<Error> refused;  // see ShardPorts::on_refused_replica
  std::uint32_t isr_shrinks = 0;
  std::uint32_t isr_expands = 0;
  std::uint32_t damage_found = 0;

  template <class Message>
  void send(ShardIndex to, Message message) {
    messages.emplace_back(to, ShardMessage{std::move(message)});
  }
};

}  // namespace millrace::broker
