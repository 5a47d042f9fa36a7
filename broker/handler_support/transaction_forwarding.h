#pragma once

#include <absl/functional/any_invocable.h>

#include <cstdint>
#include <string>

#include "broker/partition/transaction_claim.h"
#include "broker/requests/handler_context.h"
#include "broker/transactions/messages.h"

/// For requests about one transactional id: the shard that coordinates it answers.
namespace millrace::broker {

/// Whether the cluster's millrace.version has transactions.
bool has_transactions(const MetadataView& metadata);

/// Where a transactional id lives.
struct TransactionPlace {
  kafka::KafkaError error = kafka::KafkaError::kNone;
  TopicPartitionId id;  // of __transaction_state
  NodeId leader = kNoNode;
};
/// On any node. Asks the authorizer nothing.
TransactionPlace find_transaction(const MetadataView& metadata,
                                  const std::string& transactional_id);

using RespondToProducer =
    absl::AnyInvocable<void(HandlerContext&, const Call&, const TransactionOutcome&)>;
/// Gives the request an unused producer id if it may need one, and calls `respond` with the
/// outcome.
void send_to_transaction_coordinator(HandlerContext& context, Call call,
                                     std::string transactional_id, TransactionRequest request,
                                     RespondToProducer respond);

/// Versions below `first_with_fenced` know PRODUCER_FENCED as INVALID_PRODUCER_EPOCH.
kafka::KafkaError fenced_as_known(kafka::KafkaError error, const Call& call,
                                  std::int16_t first_with_fenced);

}  // namespace millrace::broker
