#include "broker/handlers/26_end_txn.h"

#include "broker/handler_support/transaction_forwarding.h"

namespace millrace::broker {

using kafka::KafkaError;

namespace {

constexpr std::int16_t kEndTxnWithFenced = 2;
constexpr std::int16_t kEndTxnWithNewEpoch = 5;

void reply_to_end(HandlerContext& context, const Call& call, const TransactionOutcome& outcome) {
  kafka::EndTxnResponse response;
  response.error_code = map_fenced_error(outcome.error, call, kEndTxnWithFenced);
  response.producer_id = outcome.producer.id;
  response.producer_epoch = outcome.producer.epoch;
  context.reply(call, response);
}

}  // namespace

void start_end_txn(HandlerContext& context, Call call, kafka::EndTxnRequest request) {
  if (!context.access(call).transactional_id(Operation::kWrite, request.transactional_id))
    return reply_to_end(context, call, {KafkaError::kTransactionalIdAuthorizationFailed});
  const EndTransaction end{{request.producer_id, request.producer_epoch},
                           request.committed,
                           call.version >= kEndTxnWithNewEpoch};
  send_to_transaction_coordinator(context, std::move(call), std::move(request.transactional_id),
                                  end, reply_to_end);
}

}  // namespace millrace::broker
