#include "broker/handler_support/transaction_forwarding.h"

#include "broker/coordination/coordinator_topics.h"
#include "controller/metadata/codec.h"

namespace millrace::broker {

namespace {

using kafka::KafkaError;

/// Returns the field in which the request carries an unused producer id to the coordinator, or null
/// if the coordinator cannot need one. The coordinator may need a new id for InitProducerId, and
/// for an EndTxn whose producer epoch is exhausted.
ProducerId* unused_id_in(TransactionRequest& request) {
  if (auto* const init = std::get_if<InitProducer>(&request)) return &init->unused_id;
  auto* const end = std::get_if<EndTransaction>(&request);
  return end != nullptr && end->producer.epoch >= kProducerEpochMax ? &end->unused_id : nullptr;
}

/// Whether the request is from a producer that keeps its epoch from one transaction to the next.
/// The epoch then does not show if the request is a delayed copy from an earlier transaction, so
/// the coordinator checks whether the request arrived on an older connection.
bool shares_epoch(const TransactionRequest& request) {
  const auto* const end = std::get_if<EndTransaction>(&request);
  return end != nullptr ? !end->raises_epoch : std::holds_alternative<AddPartitions>(request);
}

class PendingTransactionRequest final : public PendingRequest {
 public:
  PendingTransactionRequest(Call call, TransactionCoordinatorRequest ask, RespondToProducer respond)
      : PendingRequest(std::move(call)), request_(std::move(ask)), respond_(std::move(respond)) {}

  /// Sends the request to the coordinator. Returns false if the request needs a new producer id and
  /// the shard has none.
  bool try_send(HandlerContext& context) {
    if (ProducerId* const unused = unused_id_in(request_.request)) {
      const auto taken = context.producer_ids().take();
      if (!taken) return false;
      *unused = *taken;
    }
    const ShardIndex owner = context.owner_of(request_.id);
    context.send_to_shard(owner, std::move(request_));
    return true;
  }

  bool on_any_response(HandlerContext& context, AnyResponse response) override {
    if (auto* const typed = response.get_if<TransactionCoordinatorResponse>())
      return on_response(context, *typed);
    return on_response(context, response.get<CommandDone>());
  }

  bool on_response(HandlerContext& context, CommandDone& done) {
    if (!done.result->error && try_send(context)) return false;
    respond_(context, call_, {KafkaError::kCoordinatorNotAvailable});
    return true;
  }

  bool on_response(HandlerContext& context, TransactionCoordinatorResponse& answer) {
    if (answer.outcome.is_late) {
      context.close(call_, "the producer has continued the transaction on a newer connection");
    } else {
      respond_(context, call_, answer.outcome);
    }
    return true;
  }

 private:
  TransactionCoordinatorRequest request_;
  RespondToProducer respond_;
};

}  // namespace

bool has_transactions(const MetadataView& metadata) {
  return metadata.image().version_level() >= controller::kTransactionsVersion;
}

TransactionCoordinatorLookup find_transaction_coordinator(const MetadataView& metadata,
                                                          const std::string& transactional_id) {
  if (transactional_id.empty() || transactional_id.size() > kTransactionalIdBytesMax)
    return {KafkaError::kInvalidRequest, {}};
  if (!has_transactions(metadata)) return {KafkaError::kUnsupportedVersion, {}};
  const auto* const topic = metadata.image().topic(std::string_view(kTransactionsTopic));
  if (topic == nullptr) return {KafkaError::kCoordinatorNotAvailable, {}};
  const PartitionIndex index = transactions_partition_of(
      transactional_id, static_cast<std::int32_t>(topic->partitions.size()));
  const NodeId leader = topic->partitions[static_cast<std::size_t>(index.value())].leader;
  if (leader == kNoNode) return {KafkaError::kCoordinatorNotAvailable, {}};
  return {KafkaError::kNone, {topic->id, index}, leader};
}

void send_to_transaction_coordinator(HandlerContext& context, Call call,
                                     std::string transactional_id, TransactionRequest request,
                                     RespondToProducer respond) {
  const TransactionCoordinatorLookup place =
      find_transaction_coordinator(context.metadata(), transactional_id);
  if (place.error != KafkaError::kNone) return respond(context, call, {place.error});
  const Token token = context.pending().next_token();
  const auto connection = shares_epoch(request) ? std::optional(call.id.connection) : std::nullopt;
  auto running = std::make_unique<PendingTransactionRequest>(
      std::move(call),
      TransactionCoordinatorRequest{context.reply_address(token), place.id,
                                    std::move(transactional_id), std::move(request), connection},
      std::move(respond));
  const bool is_sent = running->try_send(context);
  context.pending().add(token, std::move(running));
  if (!is_sent) context.producer_ids().await(token);
}

KafkaError map_fenced_error(KafkaError error, const Call& call, std::int16_t first_with_fenced) {
  const bool is_unknown = error == KafkaError::kProducerFenced && call.version < first_with_fenced;
  return is_unknown ? KafkaError::kInvalidProducerEpoch : error;
}

}  // namespace millrace::broker
