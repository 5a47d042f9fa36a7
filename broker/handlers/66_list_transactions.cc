#include "broker/handlers/66_list_transactions.h"

#include <re2/re2.h>

#include <algorithm>
#include <iterator>
#include <set>
#include <utility>

#include "broker/requests/fan_out_request.h"
#include "broker/transactions/messages.h"

namespace millrace::broker {

using kafka::KafkaError;

namespace {

bool is_transaction_state(std::string_view name) {
  for (int state = 0; state <= static_cast<int>(TransactionState::kCompleteAbort); ++state) {
    if (name_of(static_cast<TransactionState>(state)) == name) return true;
  }
  // Kafka has these for a moment, and never stores them.
  return name == "PrepareEpochFence" || name == "Dead";
}

bool is_open(TransactionState state) {
  return state == TransactionState::kOngoing || state == TransactionState::kPrepareCommit ||
         state == TransactionState::kPrepareAbort;
}

class PendingListTransactions final : public FanOutRequest<ShardTransactionsResponse> {
 public:
  PendingListTransactions(Call call, std::size_t shards, kafka::ListTransactionsRequest request)
      : FanOutRequest(std::move(call), shards),
        request_(std::move(request)),
        states_(request_.state_filters.begin(), request_.state_filters.end()),
        producers_(request_.producer_id_filters.begin(), request_.producer_id_filters.end()),
        pattern_(request_.transactional_id_pattern.value_or(""), RE2::Quiet) {}

  [[nodiscard]] bool has_valid_pattern() const { return pattern_.ok(); }

  void finish(HandlerContext& context) override {
    kafka::ListTransactionsResponse response;
    std::ranges::remove_copy_if(states_, std::back_inserter(response.unknown_state_filters),
                                is_transaction_state);
    const Access access = context.access(call_).unaudited();
    const bool is_for_own_command =
        context.clients().software(call_.id.connection).name == kOwnSoftware;
    for (ShardTransactionsResponse& answer : responses_) {
      if (answer.is_loading) response.error_code = KafkaError::kCoordinatorLoadInProgress;
      for (ListedTransaction& each : answer.transactions) {
        if (!is_wanted(each, context.now().wall) ||
            !access.transactional_id(Operation::kDescribe, each.transactional_id))
          continue;
        auto& row = response.transaction_states.emplace_back();
        row.transactional_id = std::move(each.transactional_id);
        row.producer_id = each.producer_id;
        row.transaction_state = name_of(each.state);
        if (is_for_own_command && is_open(each.state) && each.started_at != kNoTimestamp)
          row.open_ms = std::max<std::int64_t>(0, context.now().wall - each.started_at);
      }
    }
    if (response.error_code != KafkaError::kNone) response.transaction_states.clear();
    context.reply(call_, response);
  }

 private:
  [[nodiscard]] bool is_wanted(const ListedTransaction& listed, TimestampMs now) const {
    return (states_.empty() || states_.contains(name_of(listed.state))) &&
           (producers_.empty() || producers_.contains(listed.producer_id)) &&
           (request_.duration_filter < 0 || now - listed.started_at > request_.duration_filter) &&
           (pattern_.pattern().empty() || RE2::FullMatch(listed.transactional_id, pattern_));
  }

  const kafka::ListTransactionsRequest request_;
  const std::set<std::string, std::less<>> states_;
  const std::set<ProducerId> producers_;
  const RE2 pattern_;
};

}  // namespace

void start_list_transactions(HandlerContext& context, Call call,
                             kafka::ListTransactionsRequest request) {
  const std::size_t shards = context.config().shard_count;
  auto listing =
      std::make_unique<PendingListTransactions>(std::move(call), shards, std::move(request));
  if (!listing->has_valid_pattern()) {
    kafka::ListTransactionsResponse refusal;
    refusal.error_code = KafkaError::kInvalidRegularExpression;
    return context.reply(listing->call(), refusal);
  }
  const Token token = context.pending().next_token();
  for (std::uint16_t shard = 0; std::cmp_less(shard, shards); ++shard) {
    listing->expect();
    context.send_to_shard(ShardIndex(shard),
                          ShardTransactionsRequest{context.reply_address(token), shard});
  }
  context.pending().add(token, std::move(listing));
}

}  // namespace millrace::broker
