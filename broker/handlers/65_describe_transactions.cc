#include "broker/handlers/65_describe_transactions.h"

#include "broker/handler_support/repeat_limit.h"
#include "broker/handler_support/transaction_forwarding.h"
#include "broker/requests/fan_out_request.h"

namespace millrace::broker {

using kafka::KafkaError;

namespace {

class PendingDescribeTransactions final : public FanOutRequest<TransactionStateResponse> {
 public:
  PendingDescribeTransactions(Call call, std::vector<std::string> ids)
      : FanOutRequest(std::move(call), ids.size()), ids_(std::move(ids)) {}

  void refuse(std::size_t slot, KafkaError error) { responses_[slot].error = error; }

  void finish(HandlerContext& context) override {
    kafka::DescribeTransactionsResponse response;
    for (std::size_t slot = 0; slot < ids_.size(); ++slot) {
      auto& row = response.transaction_states.emplace_back();
      row.transactional_id = ids_[slot];
      row.error_code = responses_[slot].error;
      if (row.error_code == KafkaError::kNone) fill(context, responses_[slot].transaction, row);
    }
    context.reply(call_, response);
  }

 private:
  void fill(HandlerContext& context, const Transaction& transaction,
            kafka::DescribeTransactionsResponse::TransactionState& row) const {
    row.transaction_state = name_of(transaction.state);
    row.transaction_timeout_ms = transaction.timeout_ms;
    row.transaction_start_time_ms = transaction.started_at;
    row.producer_id = transaction.producer.id;
    row.producer_epoch = transaction.producer.epoch;
    const Access access = context.access(call_).unaudited();
    for (const auto& [id, topic] : transaction.partitions) {
      if (!access.topic(Operation::kDescribe, topic)) continue;
      if (row.topics.empty() || row.topics.back().topic != topic)
        row.topics.emplace_back().topic = topic;
      row.topics.back().partitions.push_back(id.partition);
    }
  }

  const std::vector<std::string> ids_;
};

}  // namespace

void start_describe_transactions(HandlerContext& context, Call call,
                                 kafka::DescribeTransactionsRequest request) {
  const Token token = context.pending().next_token();
  auto describing =
      std::make_unique<PendingDescribeTransactions>(std::move(call), request.transactional_ids);
  const Access access = context.access(describing->call());
  RepeatLimit<std::string> repeats;
  for (std::uint32_t slot = 0; slot < request.transactional_ids.size(); ++slot) {
    std::string& id = request.transactional_ids[slot];
    const TransactionCoordinatorLookup place = find_transaction_coordinator(context.metadata(), id);
    if (!access.transactional_id(Operation::kDescribe, id)) {
      describing->refuse(slot, KafkaError::kTransactionalIdAuthorizationFailed);
    } else if (place.error != KafkaError::kNone) {
      describing->refuse(slot, place.error);
    } else if (!repeats.admits(id)) {
      describing->refuse(slot, KafkaError::kInvalidRequest);
    } else {
      describing->expect();
      context.send_to_shard(
          context.owner_of(place.id),
          TransactionStateRequest{context.reply_address(token), slot, place.id, std::move(id)});
    }
  }
  if (describing->is_complete()) return describing->finish(context);
  context.pending().add(token, std::move(describing));
}

}  // namespace millrace::broker
