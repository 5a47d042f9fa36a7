#include "broker/transactions/transaction_host.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>

#include "broker/groups/java_text.h"
#include "broker/limits.h"
#include "broker/planted.h"

namespace millrace::broker {

using kafka::KafkaError;

PartitionIndex transactions_partition_of(const std::string& transactional_id,
                                         std::int32_t partitions) {
  CHECK(partitions > 0);
  const std::int32_t hash = java_hash(transactional_id);
  return PartitionIndex(hash == INT32_MIN ? 0 : std::abs(hash) % partitions);
}

void TransactionHost::on_metadata(const controller::ImagePtr& image, NodeId self) {
  image_ = image;
  logs_.on_metadata(image, self);
  for (auto& [id, led] : led_) {
    led.markers.resend(*image_, now_.mono);
    pass_on(id, begin_with(id));
  }
}

TransactionHost::Led& TransactionHost::begin_with(const TopicPartitionId& id) {
  Led& led = led_.at(id);
  led.coordinator.begin(now_);
  return led;
}

void TransactionHost::pass_on(const TopicPartitionId& id, Led& led) {
  for (const std::string& ending : led.coordinator.take_ending())
    led.markers.add(ending, *led.coordinator.find(ending), *image_, now_.mono);
  for (const std::string& done : led.markers.take_done()) led.coordinator.on_markers_written(done);
  for (const auto& append : led.coordinator.take_appends()) logs_.append(id, append);
  for (auto& [leader, marker] : led.markers.take_messages())
    output_.replica_messages.emplace_back(leader, std::move(marker));
  evicted_ids_ += led.coordinator.take_eviction_count();
  if (led.coordinator.used_ratio() >= kTransactionalIdsWarningRatio &&
      !std::exchange(led.has_warned_of_ids, true)) {
    logs_.warn(
        id,
        "transactional ids are near their limit, at which those idle longest are evicted: reuse "
        "ids, or lower transactional.id.expiration.ms",
        fmt::format("{} ids; the limit is {}, or {} bytes of names", led.coordinator.id_count(),
                    kTransactionalIdsMax, kTransactionalIdsBytesMax));
  }
}

// --- The logs ---

void TransactionHost::on_reset(const TopicPartitionId& id, LeaderEpoch epoch) {
  led_.erase(id);
  led_.try_emplace(id, id, epoch, id_expiry_);
}

void TransactionHost::on_end_known(const TopicPartitionId& id) {
  logs_.read_from(id, StoredEnd());
}

/// A record that cannot be decoded is passed over: it must not cost all other ids their
/// coordinator.
Status TransactionHost::on_batch(const TopicPartitionId& id, const kafka::BatchHeader& header,
                                 ByteView batch, Offset from) {
  TransactionCoordinator& coordinator = led_.at(id).coordinator;
  return visit_records(header, batch, from, [&](ByteView key, std::optional<ByteView> value) {
    static_cast<void>(coordinator.replay(key, value));
  });
}

void TransactionHost::on_loaded(const TopicPartitionId& id) {
  Led& led = begin_with(id);
  led.coordinator.on_loaded();
  pass_on(id, led);
}

void TransactionHost::on_outcome(const TopicPartitionId& id, std::uint64_t number,
                                 const std::optional<Error>& error) {
  Led& led = begin_with(id);
  led.coordinator.on_outcome(number, !error);
  pass_on(id, led);
}

void TransactionHost::on_resigned(const TopicPartitionId& id) {
  begin_with(id).coordinator.resign();
  led_.erase(id);
}

// --- Clients ---

void TransactionHost::on_ask(TransactionCoordinatorRequest ask) {
  auto answer = [this, reply_to = ask.reply_to](const TransactionOutcome& outcome) {
    output_.messages.emplace_back(
        reply_to.shard, ShardMessage{TransactionCoordinatorResponse{reply_to.token, outcome}});
  };
  if (const KafkaError error = logs_.refusal(ask.id); error != KafkaError::kNone)
    return answer({error});
  Led& led = begin_with(ask.id);
  led.coordinator.on_request(ask.transactional_id, std::move(ask.request), ask.connection, answer);
  pass_on(ask.id, led);
}

void TransactionHost::on_ask(const TransactionStateRequest& ask) {
  TransactionStateResponse answer{ask.reply_to.token, ask.slot, logs_.refusal(ask.id), {}};
  if (answer.error == KafkaError::kNone) {
    if (auto found = led_.at(ask.id).coordinator.describe(ask.transactional_id)) {
      answer.transaction = std::move(*found);
    } else {
      answer.error = KafkaError::kTransactionalIdNotFound;
    }
  }
  output_.messages.emplace_back(ask.reply_to.shard, ShardMessage{std::move(answer)});
}

void TransactionHost::on_ask(const ShardTransactionsRequest& ask) {
  ShardTransactionsResponse answer{ask.reply_to.token, ask.slot, logs_.loading_count() > 0, {}};
  for (const auto& [id, led] : led_) led.coordinator.list(answer.transactions);
  output_.messages.emplace_back(ask.reply_to.shard, ShardMessage{std::move(answer)});
}

// --- Leaders of partitions ---

void TransactionHost::on_message(NodeId from, const TransactionMessage& message) {
  if (const auto* const request = std::get_if<VerifyPartition>(&message.body))
    return verify(from, message, *request);
  const auto* const written = std::get_if<MarkerWritten>(&message.body);
  const auto found = led_.find(message.id);
  if (written == nullptr || found == led_.end() || found->second.epoch != message.leader_epoch)
    return;
  Led& led = begin_with(message.id);
  led.markers.on_answer(message.session, *written, now_.mono);
  pass_on(message.id, led);
}

void TransactionHost::verify(NodeId from, const TransactionMessage& message,
                             const VerifyPartition& request) {
  TransactionMessage reply = message.reply(PartitionVerified{logs_.refusal(message.id)});
  KafkaError& error = std::get<PartitionVerified>(reply.body).error;
  // Metadata of a new topic may not be here yet: its marker would count as not needed.
  if (image_ == nullptr || image_->partition(message.sender) == nullptr)
    error = KafkaError::kCoordinatorNotAvailable;
  if (error != KafkaError::kNone) {
    output_.replica_messages.emplace_back(from, std::move(reply));
    return;
  }
  Led& led = begin_with(message.id);
  reply.sender_epoch = led.epoch;
  const std::string& topic = image_->topic(message.sender.topic_id)->name;
  led.coordinator.on_request(
      request.transactional_id,
      AddPartitions{request.producer, {{message.sender, topic}}, !request.adds}, std::nullopt,
      [this, from, reply = std::move(reply)](const TransactionOutcome& outcome) mutable {
        const bool is_overlooked =
            planted(Bug::kFencedEpochVerified) && outcome.error == KafkaError::kProducerFenced;
        reply.body = PartitionVerified{is_overlooked ? KafkaError::kNone : outcome.error};
        output_.replica_messages.emplace_back(from, std::move(reply));
      });
  pass_on(message.id, led);
}

void TransactionHost::on_stream(const ReplicaStreamChanged& changed) {
  if (!changed.is_connected) return;
  for (auto& [id, led] : led_) led.markers.on_stream_changed(changed.node);
}

void TransactionHost::on_tick() {
  logs_.on_tick();
  for (auto& [id, led] : led_) {
    if (!logs_.is_loaded(id)) continue;
    begin_with(id).coordinator.on_tick();
    led.markers.resend(*image_, now_.mono);
    pass_on(id, led);
  }
}

double TransactionHost::used_id_ratio() const {
  double ratio = 0;
  for (const auto& [id, led] : led_) ratio = std::max(ratio, led.coordinator.used_ratio());
  return ratio;
}

std::string TransactionHost::describe() const {
  std::size_t ids = 0;
  std::size_t markers = 0;
  for (const auto& [id, led] : led_) {
    ids += led.coordinator.id_count();
    markers += led.markers.size();
  }
  return fmt::format("{} transactional ids in {} partitions, {} markers under way", ids,
                     led_.size(), markers);
}

}  // namespace millrace::broker
