#pragma once

#include <cstdint>
#include <string>

#include "broker/coordination/coordinator_runtime.h"
#include "broker/transactions/active_transaction_coordinator.h"
#include "broker/transactions/marker_writer.h"
#include "broker/transactions/messages.h"

namespace millrace::broker {

/// Hosts the transaction coordinators of one shard. The host routes requests to the coordinators of
/// the shard's partitions of __transaction_state, and markers to the MarkerWriter. Owned by the
/// Shard.
class TransactionHost {
 public:
  /// Both arguments outlive the host.
  TransactionHost(ShardContext& shard, GroupHost& groups);

  /// Handles a request to this shard's transaction coordinators. Ignores response messages.
  void on_message(TransactionCoordinatorMessage&& message);
  /// Handles a message from the leader of a partition, on this node or another. Ignores
  /// PartitionVerified, which is for the partition.
  void on_leader_message(NodeId from, const TransactionMessage& message);
  void on_response(std::uint64_t token, AnyResponse response);
  void on_metadata();
  void on_stream_changed(const ReplicaStreamChanged& changed);
  void on_tick() { runtime_.on_tick(); }

  [[nodiscard]] std::size_t id_count() const;
  void add_counters(ShardCounters& counters) const;
  [[nodiscard]] std::string describe() const;

 private:
  void handle(TransactionCoordinatorRequest request);
  void handle(const TransactionStateRequest& request);
  void handle(const ShardTransactionsRequest& request);
  void handle(const AbortTransactionRequest& request) { marker_writer_.abort(request); }
  void verify(NodeId from, const TransactionMessage& message, const VerifyPartition& request);

  ShardContext& shard_;
  const Duration id_expiry_;  // transactional.id.expiration.ms
  std::uint64_t evicted_ids_ = 0;
  CoordinatorRuntime<ActiveTransactionCoordinator> runtime_;
  MarkerWriter marker_writer_;
};

}  // namespace millrace::broker
