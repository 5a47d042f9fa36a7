#pragma once

#include <absl/functional/any_invocable.h>

#include <cstdint>
#include <string>

#include "broker/partition/transaction_claim.h"
#include "broker/requests/handler_context.h"
#include "broker/transactions/messages.h"

/// Forwards requests about one transactional id to the shard that coordinates the id.
namespace millrace::broker {

/// Whether the cluster's millrace.version supports transactions.
bool has_transactions(const MetadataView& metadata);

/// The partition and the coordinator of a transactional id, or else the error for the client.
struct TransactionCoordinatorLookup {
  kafka::KafkaError error = kafka::KafkaError::kNone;
  TopicPartitionId id;  // of __transaction_state
  NodeId leader = kNoNode;
};
/// Returns the coordinator of a transactional id, which may be on any node. Does not check
/// authorization.
TransactionCoordinatorLookup find_transaction_coordinator(const MetadataView& metadata,
                                                          const std::string& transactional_id);

using RespondToProducer =
    absl::AnyInvocable<void(HandlerContext&, const Call&, const TransactionOutcome&)>;
/// Sends the request to the transaction coordinator, and calls `respond` with the outcome. Attaches
/// an unused producer id first if the coordinator may need one.
void send_to_transaction_coordinator(HandlerContext& context, Call call,
                                     std::string transactional_id, TransactionRequest request,
                                     RespondToProducer respond);

/// Maps PRODUCER_FENCED to INVALID_PRODUCER_EPOCH for request versions below `first_with_fenced`.
kafka::KafkaError map_fenced_error(kafka::KafkaError error, const Call& call,
                                   std::int16_t first_with_fenced);

}  // namespace millrace::broker
