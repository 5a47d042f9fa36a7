#include "broker/transactions/transaction_host.h"

#include <fmt/format.h>

#include <algorithm>

#include "broker/coordination/coordinator_topics.h"
#include "broker/planted.h"

namespace millrace::broker {

using kafka::KafkaError;

TransactionHost::TransactionHost(ShardContext& shard, GroupHost& groups)
    : shard_(shard),
      id_expiry_(std::chrono::milliseconds(
          shard.config.settings->get_long("transactional.id.expiration.ms"))),
      runtime_(shard, kTransactionsTopic, TokenOwner::kTransactionCoordinators,
               [this](CoordinatorLog& log) {
                 return std::make_unique<ActiveTransactionCoordinator>(shard_, log, id_expiry_,
                                                                       evicted_ids_);
               }),
      marker_writer_(shard, groups) {}

void TransactionHost::on_metadata() {
  runtime_.on_metadata();
  runtime_.for_each([](auto& coordinator) { coordinator.on_metadata(); });
}

void TransactionHost::on_response(std::uint64_t token, AnyResponse response) {
  if (owner_of_token(token) == TokenOwner::kMarkerWriter)
    return marker_writer_.on_appended(response.get<AppendResponse>());
  runtime_.on_response(token, response);
}

// --- Requests of clients ---

void TransactionHost::on_message(TransactionCoordinatorMessage&& message) {
  std::visit(
      [this]<class Message>(Message& body) {
        if constexpr (!IsResponse<Message>) handle(std::move(body));
      },
      message);
}

void TransactionHost::handle(TransactionCoordinatorRequest request) {
  auto respond = [this, reply_to = request.reply_to](const TransactionOutcome& outcome) {
    shard_.output.send(reply_to.shard, TransactionCoordinatorResponse{reply_to.token, outcome});
  };
  if (const KafkaError error = runtime_.check_available(request.id); error != KafkaError::kNone)
    return respond({error});
  runtime_.find_loaded(request.id)
      ->on_request(request.transactional_id, std::move(request.request), request.connection,
                   respond);
}

void TransactionHost::handle(const TransactionStateRequest& request) {
  TransactionStateResponse response{
      request.reply_to.token, request.slot, runtime_.check_available(request.id), {}};
  if (response.error == KafkaError::kNone) {
    if (auto found =
            runtime_.find_loaded(request.id)->transactions().describe(request.transactional_id)) {
      response.transaction = std::move(*found);
    } else {
      response.error = KafkaError::kTransactionalIdNotFound;
    }
  }
  shard_.output.send(request.reply_to.shard, std::move(response));
}

void TransactionHost::handle(const ShardTransactionsRequest& request) {
  ShardTransactionsResponse response{
      request.reply_to.token, request.slot, runtime_.loading_count() > 0, {}};
  runtime_.for_each(
      [&](const auto& coordinator) { coordinator.transactions().list(response.transactions); });
  shard_.output.send(request.reply_to.shard, std::move(response));
}

// --- Messages of partition leaders ---

void TransactionHost::on_leader_message(NodeId from, const TransactionMessage& message) {
  if (std::holds_alternative<WriteMarker>(message.body)) {
    marker_writer_.on_marker_request(from, message);
  } else if (const auto* const request = std::get_if<VerifyPartition>(&message.body)) {
    verify(from, message, *request);
  } else if (const auto* const written = std::get_if<MarkerWritten>(&message.body)) {
    if (auto* const coordinator = runtime_.find_in_epoch(message.id, message.leader_epoch))
      coordinator->on_marker_written(message.session, *written);
  }
}

void TransactionHost::verify(NodeId from, const TransactionMessage& message,
                             const VerifyPartition& request) {
  TransactionMessage reply = message.reply(PartitionVerified{runtime_.check_available(message.id)});
  KafkaError& error = std::get<PartitionVerified>(reply.body).error;
  // This node may not know a new topic yet. It would take the topic for deleted, and skip its
  // marker.
  if (!shard_.metadata.is_there() || shard_.metadata.image().partition(message.sender) == nullptr)
    error = KafkaError::kCoordinatorNotAvailable;
  if (error != KafkaError::kNone) {
    shard_.output.replica_messages.emplace_back(from, std::move(reply));
    return;
  }
  ActiveTransactionCoordinator& coordinator = *runtime_.find_loaded(message.id);
  reply.sender_epoch = coordinator.epoch();
  const std::string& topic = shard_.metadata.image().topic(message.sender.topic_id)->name;
  coordinator.on_request(
      request.transactional_id,
      AddPartitions{request.producer, {{message.sender, topic}}, !request.adds}, std::nullopt,
      [this, from, reply = std::move(reply)](const TransactionOutcome& outcome) mutable {
        reply.body = PartitionVerified{outcome.error};
        if (planted(Bug::kFencedEpochVerified) && outcome.error == KafkaError::kProducerFenced)
          reply.body = PartitionVerified{};
        shard_.output.replica_messages.emplace_back(from, std::move(reply));
      });
}

void TransactionHost::on_stream_changed(const ReplicaStreamChanged& changed) {
  if (changed.is_connected)
    runtime_.for_each([&](auto& coordinator) { coordinator.on_reconnected(changed.node); });
}

// --- Metrics ---

std::size_t TransactionHost::id_count() const {
  std::size_t ids = 0;
  runtime_.for_each([&](const auto& coordinator) { ids += coordinator.transactions().id_count(); });
  return ids;
}

void TransactionHost::add_counters(ShardCounters& counters) const {
  counters.transactional_ids_evicted = evicted_ids_;
  runtime_.for_each([&](const auto& coordinator) {
    counters.transactional_ids_used =
        std::max(counters.transactional_ids_used, coordinator.transactions().used_ratio());
  });
}

std::string TransactionHost::describe() const {
  std::size_t ids = 0;
  std::size_t markers = 0;
  runtime_.for_each([&](const auto& coordinator) {
    ids += coordinator.transactions().id_count();
    markers += coordinator.markers_in_flight();
  });
  return fmt::format("{} transactional ids in {} partitions, {} markers in flight", ids,
                     runtime_.size(), markers);
}

}  // namespace millrace::broker
