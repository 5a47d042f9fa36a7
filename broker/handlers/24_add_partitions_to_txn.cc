#include "broker/handlers/24_add_partitions_to_txn.h"

#include "broker/handler_support/lookup.h"
#include "broker/handler_support/transaction_forwarding.h"

namespace millrace::broker {

using kafka::KafkaError;

namespace {

constexpr std::int16_t kAddPartitionsWithFenced = 2;

/// Gives the error to the partitions that have none of their own.
void reply_to_add_partitions(HandlerContext& context, const Call& call,
                             kafka::AddPartitionsToTxnResponse& response, KafkaError error) {
  for (auto& topic : response.results_by_topic_v3_and_below) {
    for (auto& partition : topic.results_by_partition) {
      if (partition.partition_error_code == KafkaError::kNone)
        partition.partition_error_code = error;
    }
  }
  context.reply(call, response);
}

}  // namespace

void start_add_partitions_to_txn(HandlerContext& context, Call call,
                                 kafka::AddPartitionsToTxnRequest request) {
  const Access access = context.access(call);
  const bool is_allowed =
      access.transactional_id(Operation::kWrite, request.v3_and_below_transactional_id);
  KafkaError error =
      is_allowed ? KafkaError::kNone : KafkaError::kTransactionalIdAuthorizationFailed;
  AddPartitions add{{request.v3_and_below_producer_id, request.v3_and_below_producer_epoch}, {}};
  kafka::AddPartitionsToTxnResponse response;
  for (const auto& topic : request.v3_and_below_topics) {
    auto& results = response.results_by_topic_v3_and_below.emplace_back();
    results.name = topic.name;
    for (const PartitionIndex index : topic.partitions) {
      auto& result = results.results_by_partition.emplace_back();
      result.partition_index = index;
      if (!is_allowed) continue;
      const Lookup found = find_partition(context, access, Operation::kWrite, topic.name, index);
      result.partition_error_code =
          is_internal_topic(topic.name) ? KafkaError::kTopicAuthorizationFailed : found.error;
      if (result.partition_error_code != KafkaError::kNone)
        error = KafkaError::kOperationNotAttempted;
      add.partitions[found.id] = topic.name;
    }
  }
  if (error != KafkaError::kNone) return reply_to_add_partitions(context, call, response, error);
  send_to_transaction_coordinator(
      context, std::move(call), std::move(request.v3_and_below_transactional_id), std::move(add),
      [response = std::move(response)](HandlerContext& to, const Call& asked,
                                       const TransactionOutcome& outcome) mutable {
        reply_to_add_partitions(to, asked, response,
                                map_fenced_error(outcome.error, asked, kAddPartitionsWithFenced));
      });
}

}  // namespace millrace::broker
