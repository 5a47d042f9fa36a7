#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "broker/reply_address.h"
#include "broker/transactions/transaction.h"

/// The messages to and from the transaction coordinators of a shard.
namespace millrace::broker {

/// A request about one transactional id, sent to the shard that hosts the id's partition of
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
  kafka::ProducerIdAndEpoch producer{};  // the id and epoch that the client continues with
  bool is_late = false;  // the request is stale: the client has since used a newer connection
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
/// Requests the transactional ids that a shard coordinates, for ListTransactions.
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
  bool is_loading = false;  // a coordinator is still loading, so the list is incomplete
  std::vector<ListedTransaction> transactions;
};
/// An operator's request to write an abort marker to one partition. The response is AppendResponse.
struct AbortTransactionRequest {
  ReplyAddress reply_to;
  std::uint32_t slot = 0;
  TopicPartitionId id;
  LeaderEpoch leader_epoch;
  kafka::ProducerIdAndEpoch producer;
  LeaderEpoch coordinator_epoch;
};

/// Any message to or from a transaction coordinator. A response goes to the component that sent the
/// request, which its token identifies; TransactionHost handles the other messages.
struct TransactionCoordinatorMessage
    : std::variant<TransactionCoordinatorRequest, TransactionCoordinatorResponse,
                   TransactionStateRequest, TransactionStateResponse, ShardTransactionsRequest,
                   ShardTransactionsResponse, AbortTransactionRequest> {
  using variant::variant;
};

}  // namespace millrace::broker
