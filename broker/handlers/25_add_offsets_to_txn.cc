#include "broker/handlers/25_add_offsets_to_txn.h"

#include "broker/groups/group_host.h"
#include "broker/handlers/commanding.h"
#include "broker/handlers/internal_topics.h"
#include "broker/handlers/transaction_call.h"

namespace millrace::broker {

using kafka::KafkaError;

namespace {

constexpr std::int16_t kAddOffsetsWithFenced = 2;

void reply_to_add_offsets(Desk& desk, const Call& call, const TransactionOutcome& outcome) {
  kafka::AddOffsetsToTxnResponse response;
  response.error_code = fenced_as_known(outcome.error, call, kAddOffsetsWithFenced);
  desk.reply(call, response);
}

/// A producer may commit offsets before any consumer has looked for a coordinator. It asks again
/// when the topic is there.
class AwaitingOffsetsTopic final : public Commanding {
 public:
  using Commanding::Commanding;

  void finish(Desk& desk, const controller::CommandResult& /*result*/) override {
    reply_to_add_offsets(desk, call_, {KafkaError::kCoordinatorLoadInProgress});
  }
};

}  // namespace

void start_add_offsets_to_txn(Desk& desk, Call call, kafka::AddOffsetsToTxnRequest request) {
  const Access access = desk.access(call);
  if (!access.transactional_id(Operation::kWrite, request.transactional_id))
    return reply_to_add_offsets(desk, call, {KafkaError::kTransactionalIdAuthorizationFailed});
  if (!access.group(Operation::kRead, request.group_id))
    return reply_to_add_offsets(desk, call, {KafkaError::kGroupAuthorizationFailed});
  const auto* const topic = desk.metadata().image().topic(std::string_view(kOffsetsTopic));
  if (topic == nullptr) {
    return submit_and_keep(desk, std::make_unique<AwaitingOffsetsTopic>(std::move(call)),
                           controller::Command{offsets_topic(desk.metadata())}, kCommandTimeoutMs);
  }
  const TopicPartitionId id{
      topic->id,
      offsets_partition_of(request.group_id, static_cast<std::int32_t>(topic->partitions.size()))};
  ask_transaction(desk, std::move(call), std::move(request.transactional_id),
                  AddPartitions{{request.producer_id, request.producer_epoch}, {{id, topic->name}}},
                  reply_to_add_offsets);
}

}  // namespace millrace::broker
