#include "broker/handlers/26_end_txn.h"

#include "broker/handlers/transaction_call.h"

namespace millrace::broker {

using kafka::KafkaError;

namespace {

constexpr std::int16_t kEndTxnWithFenced = 2;
constexpr std::int16_t kEndTxnWithNewEpoch = 5;

void reply_to_end(Desk& desk, const Call& call, const TransactionOutcome& outcome) {
  kafka::EndTxnResponse response;
  response.error_code = fenced_as_known(outcome.error, call, kEndTxnWithFenced);
  response.producer_id = outcome.producer.id;
  response.producer_epoch = outcome.producer.epoch;
  desk.reply(call, response);
}

}  // namespace

void start_end_txn(Desk& desk, Call call, kafka::EndTxnRequest request) {
  if (!desk.access(call).transactional_id(Operation::kWrite, request.transactional_id))
    return reply_to_end(desk, call, {KafkaError::kTransactionalIdAuthorizationFailed});
  const EndTransaction end{{request.producer_id, request.producer_epoch},
                           request.committed,
                           call.version >= kEndTxnWithNewEpoch};
  ask_transaction(desk, std::move(call), std::move(request.transactional_id), end, reply_to_end);
}

}  // namespace millrace::broker
