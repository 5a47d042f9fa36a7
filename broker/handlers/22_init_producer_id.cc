#include "broker/handlers/22_init_producer_id.h"

#include "broker/handler_support/transaction_forwarding.h"
#include "broker/requests/error_map.h"

namespace millrace::broker {

namespace {

using kafka::InitProducerIdResponse;
using kafka::KafkaError;

/// KIP-679: who may write to any topic may do so idempotently.
bool may_be_idempotent(const Access& access) {
  return access.unaudited().cluster(Operation::kIdempotentWrite) ||
         access.any_topic(Operation::kWrite);
}

InitProducerIdResponse refusal(KafkaError error) {
  InitProducerIdResponse response;
  response.error_code = error;
  response.producer_epoch = kNoProducerEpoch;
  return response;
}

InitProducerIdResponse grant(ProducerId id) {
  InitProducerIdResponse response;
  response.producer_id = id;
  response.producer_epoch = ProducerEpoch(0);
  return response;
}

/// Waits for the shard's next block of ids.
class PendingProducerId final : public PendingRequestFor<CommandDone> {
 public:
  using PendingRequestFor::PendingRequestFor;

  bool on_response(HandlerContext& context, CommandDone& done) override {
    if (done.result->error) {
      context.reply(call_, refusal(to_kafka(done.result->error->code)));
      return true;
    }
    context.reply(call_, grant(context.producer_ids().take().value()));
    return true;
  }
};

void reply_to_init(HandlerContext& context, const Call& call, const TransactionOutcome& outcome) {
  constexpr std::int16_t kFirstWithFenced = 4;
  InitProducerIdResponse response;
  response.error_code = map_fenced_error(outcome.error, call, kFirstWithFenced);
  response.producer_id = outcome.producer.id;
  response.producer_epoch = outcome.producer.epoch;
  context.reply(call, response);
}

KafkaError check_transactional(HandlerContext& context, const Call& call,
                               const kafka::InitProducerIdRequest& request) {
  if (!context.access(call).transactional_id(Operation::kWrite, *request.transactional_id))
    return KafkaError::kTransactionalIdAuthorizationFailed;
  if ((request.producer_id == kNoProducerId) != (request.producer_epoch == kNoProducerEpoch))
    return KafkaError::kInvalidRequest;
  const std::int64_t timeout_max =
      context.metadata().settings().get_long("transaction.max.timeout.ms");
  const bool is_in_range =
      request.transaction_timeout_ms > 0 && request.transaction_timeout_ms <= timeout_max;
  return is_in_range ? KafkaError::kNone : KafkaError::kInvalidTransactionTimeout;
}

}  // namespace

void start_init_producer_id(HandlerContext& context, Call call,
                            kafka::InitProducerIdRequest request) {
  if (request.transactional_id) {
    if (const KafkaError error = check_transactional(context, call, request);
        error != KafkaError::kNone)
      return context.reply(call, refusal(error));
    const InitProducer init{{request.producer_id, request.producer_epoch},
                            request.transaction_timeout_ms};
    return send_to_transaction_coordinator(
        context, std::move(call), std::move(*request.transactional_id), init, reply_to_init);
  }
  if (!may_be_idempotent(context.access(call))) {
    context.reply(call, refusal(KafkaError::kClusterAuthorizationFailed));
    return;
  }
  if (const auto id = context.producer_ids().take()) {
    context.reply(call, grant(*id));
    return;
  }
  const Token token = context.pending().next_token();
  context.pending().add(token, std::make_unique<PendingProducerId>(std::move(call)));
  context.producer_ids().await(token);
}

}  // namespace millrace::broker
