#include "broker/handlers/25_add_offsets_to_txn.h"

#include "broker/coordination/coordinator_topics.h"
#include "broker/handler_support/internal_topics.h"
#include "broker/handler_support/transaction_forwarding.h"
#include "broker/requests/controller_request.h"

namespace millrace::broker {

using kafka::KafkaError;

namespace {

constexpr std::int16_t kAddOffsetsWithFenced = 2;

void reply_to_add_offsets(HandlerContext& context, const Call& call,
                          const TransactionOutcome& outcome) {
  kafka::AddOffsetsToTxnResponse response;
  response.error_code = map_fenced_error(outcome.error, call, kAddOffsetsWithFenced);
  context.reply(call, response);
}

/// Creates the offsets topic, since a producer may commit offsets before any consumer has sent
/// FindCoordinator. The producer gets a retriable error, and its retry finds the topic.
class PendingOffsetsTopicCreation final : public ControllerRequest {
 public:
  using ControllerRequest::ControllerRequest;

  void finish(HandlerContext& context, const controller::CommandResult& /*result*/) override {
    reply_to_add_offsets(context, call_, {KafkaError::kCoordinatorLoadInProgress});
  }
};

}  // namespace

void start_add_offsets_to_txn(HandlerContext& context, Call call,
                              kafka::AddOffsetsToTxnRequest request) {
  const Access access = context.access(call);
  if (!access.transactional_id(Operation::kWrite, request.transactional_id))
    return reply_to_add_offsets(context, call, {KafkaError::kTransactionalIdAuthorizationFailed});
  if (!access.group(Operation::kRead, request.group_id))
    return reply_to_add_offsets(context, call, {KafkaError::kGroupAuthorizationFailed});
  const auto* const topic = context.metadata().image().topic(std::string_view(kOffsetsTopic));
  if (topic == nullptr) {
    return submit_and_wait(context, std::make_unique<PendingOffsetsTopicCreation>(std::move(call)),
                           controller::Command{offsets_topic(context.metadata())},
                           kCommandTimeoutMs);
  }
  const TopicPartitionId id{
      topic->id,
      offsets_partition_of(request.group_id, static_cast<std::int32_t>(topic->partitions.size()))};
  send_to_transaction_coordinator(
      context, std::move(call), std::move(request.transactional_id),
      AddPartitions{{request.producer_id, request.producer_epoch}, {{id, topic->name}}},
      reply_to_add_offsets);
}

}  // namespace millrace::broker
