#include "tests/sim/cluster/producers.h"

#include <fmt/format.h>

#include <algorithm>

#include "proto/kafka/records/batch_builder.h"
#include "tests/sim/cluster/keyed_records.h"

namespace millrace::sim {
namespace {

using kafka::KafkaError;
using std::chrono::milliseconds;

constexpr std::size_t kUnderWayMax = 5;
constexpr std::int32_t kRecordsMax = 12;
constexpr Duration kProducerRetryPause = milliseconds(50);
constexpr std::int16_t kVersion = 13;
constexpr std::int32_t kTimeoutMs = 2'000;

/// `producer` is kNoOrder for a non-idempotent producer.
SharedBytes make_batch(BatchNumber number, std::int32_t records, int producer, Sequence sequence,
                       bool has_keys) {
  kafka::BatchOptions options;
  if (producer != ClusterOracle::kNoOrder) {
    options.producer_id = ProducerId(producer);
    options.producer_epoch = ProducerEpoch(0);
    options.base_sequence = sequence;
  }
  kafka::BatchBuilder builder(options);
  const std::string value = std::to_string(number);
  for (std::int32_t i = 0; i < records; ++i) {
    const std::string key = std::to_string(key_of(number, i));
    const bool has_value = !has_keys || !is_deletion(producer, number, i);
    builder.add(ClusterOracle::kFirstTimestamp + number,
                has_keys ? std::optional(as_bytes(key)) : std::nullopt,
                has_value ? std::optional(as_bytes(value)) : std::nullopt);
  }
  return builder.build();
}

kafka::ProduceRequest request_for(const TopicPartitionId& id, std::int16_t acks,
                                  SharedBytes records) {
  kafka::ProduceRequest request;
  request.acks = acks;
  request.timeout_ms = kTimeoutMs;
  auto& topic = request.topic_data.emplace_back();
  topic.topic_id = id.topic_id;
  auto& partition = topic.partition_data.emplace_back();
  partition.index = id.partition;
  partition.records = BytesChain(std::move(records));
  return request;
}

/// Returns the response's error, or kNetworkException, which no broker sends, if there is no
/// response.
KafkaError error_of(const std::optional<kafka::ProduceResponse>& response) {
  if (!response) return KafkaError::kNetworkException;
  return response->responses.at(0).partition_responses.at(0).error_code;
}

Offset offset_of(const kafka::ProduceResponse& response) {
  return response.responses.at(0).partition_responses.at(0).base_offset;
}

}  // namespace

IdempotentProducer::IdempotentProducer(const ClientSurroundings& around, Random random,
                                       PartitionIndex partition, int number, Duration pause)
    : client_(around, random), id_{around.topic_id, partition}, number_(number), pause_(pause) {
  make_batches();
}

void IdempotentProducer::make_batches() {
  auto& around = client_.around();
  if (is_finishing_) return;
  if (batches_.size() < 2 * kUnderWayMax) {
    const auto records = static_cast<std::int32_t>(client_.random().between(1, kRecordsMax));
    const auto number = around.oracle.new_batch(id_, number_, records);
    batches_.push_back({number, make_batch(number, records, number_, Sequence(next_sequence_),
                                           around.is_compacted)});
    next_sequence_ += records;
    made_.emplace_back(number, around.scheduler.now());
    pump();
  }
  around.scheduler.after(Duration(client_.random().between(0, 2 * pause_.count())),
                         [this] { make_batches(); });
}

/// Retries are sent one at a time: a broker remembers only a producer's last five batches, and
/// would take an older one for a sequence gap.
void IdempotentProducer::pump() {
  if (has_failed_) return;
  if (!leader_) return find_leader();
  for (Batch& batch : batches_) {
    if (under_way_ >= kUnderWayMax || (batch.is_again && under_way_ > 0)) return;
    if (!batch.is_sent) send(batch);
    if (batch.is_again) return;
  }
}

void IdempotentProducer::find_leader() {
  if (std::exchange(is_finding_, true)) return;
  client_.find_leader(id_.partition, [this](auto leader) {
    is_finding_ = false;
    leader_ = leader;
    if (leader_) return pump();
    client_.around().scheduler.after(kProducerRetryPause, [this] { pump(); });
  });
}

void IdempotentProducer::send(Batch& batch) {
  batch.is_sent = true;
  ++under_way_;
  client_.around().say(fmt::format("batch {} goes to node {} in round {}{}", batch.number,
                                   leader_->node.value(), round_, batch.is_again ? ", again" : ""));
  client_.ask<kafka::ProduceResponse>(
      leader_->node, kVersion, request_for(id_, -1, batch.bytes),
      [this, number = batch.number, round = round_](const auto& response) {
        on_answer(number, round, response);
      });
}

void IdempotentProducer::on_answer(BatchNumber number, std::uint64_t round,
                                   const std::optional<kafka::ProduceResponse>& response) {
  --under_way_;
  const KafkaError error = error_of(response);
  client_.around().say(fmt::format("batch {} of round {}: error {}, offset {}", number, round,
                                   static_cast<int>(error),
                                   response ? offset_of(*response).value() : -1));
  if (error == KafkaError::kNone) {
    client_.around().oracle.on_acked(number, offset_of(*response));
    std::erase_if(batches_, [&](const Batch& batch) { return batch.number == number; });
  } else {
    on_failed(number, round, error);
  }
  maybe_begin_again();
  pump();
}

/// The first batch of a round directly follows the acknowledged ones, so a broker that expects
/// another sequence number has lost records.
void IdempotentProducer::on_failed(BatchNumber number, std::uint64_t round, KafkaError error) {
  last_error_ = fmt::format("{}", static_cast<int>(error));
  const bool is_first = !std::exchange(has_failed_, true) && batches_.front().number == number;
  const bool is_definite = error == KafkaError::kOutOfOrderSequenceNumber ||
                           error == KafkaError::kInvalidProducerEpoch ||
                           error == KafkaError::kUnknownProducerId;
  const bool is_by_leader =
      leader_ && client_.around().oracle.leads(id_, leader_->node, leader_->epoch);
  const bool has_to_know = is_by_leader && client_.around().oracle.knows_producers(id_);
  if (is_first && is_definite && has_to_know && round == round_)
    client_.around().oracle.violate(fmt::format(
        "T1: the leader {} does not know producer {} as it should: error {} for batch {}",
        leader_->node.value(), number_, last_error_, number));
}

/// After a failure, waits for all outstanding responses and then resends the batches in order.
void IdempotentProducer::maybe_begin_again() {
  if (!has_failed_ || under_way_ > 0) return;
  client_.around().scheduler.after(kProducerRetryPause, [this] {
    if (under_way_ > 0 || !std::exchange(has_failed_, false)) return;
    ++round_;
    leader_.reset();
    for (Batch& batch : batches_) batch.is_again |= std::exchange(batch.is_sent, false);
    pump();
  });
}

std::uint64_t IdempotentProducer::acked_since(MonotonicTime when) const {
  const auto& oracle = client_.around().oracle;
  return static_cast<std::uint64_t>(
      std::count_if(made_.rbegin(),
                    std::find_if(made_.rbegin(), made_.rend(),
                                 [&](const auto& each) { return each.second < when; }),
                    [&](const auto& each) { return oracle.is_acked(each.first); }));
}

std::string IdempotentProducer::describe() const {
  return fmt::format(
      "producer {} of partition {}: {} batches wait, {} under way, leader {}, last "
      "error {}",
      number_, id_.partition.value(), batches_.size(), under_way_,
      leader_ ? leader_->node.value() : -1, last_error_);
}

PlainProducer::PlainProducer(const ClientSurroundings& around, Random random,
                             PartitionIndex partition, Duration pause, bool uses_only_acks_1)
    : client_(around, random),
      id_{around.topic_id, partition},
      pause_(pause),
      uses_only_acks_1_(uses_only_acks_1) {
  go_on();
}

void PlainProducer::go_on() {
  if (is_finishing_) return;
  const Duration pause(client_.random().between(0, 2 * pause_.count()));
  client_.around().scheduler.after(pause, [this] { go_on(); });
  if (leader_) return send(leader_->node);
  client_.find_leader(id_.partition, [this](auto leader) { leader_ = leader; });
}

void PlainProducer::send(NodeId leader) {
  auto& oracle = client_.around().oracle;
  const auto records = static_cast<std::int32_t>(client_.random().between(1, kRecordsMax));
  const auto number = oracle.new_batch(id_, ClusterOracle::kNoOrder, records);
  const bool waits_for_all =
      client_.random().chance(client_.around().is_orderly ? 1 : 3, 4) && !uses_only_acks_1_;
  client_.ask<kafka::ProduceResponse>(
      leader, kVersion,
      request_for(id_, waits_for_all ? -1 : 1,
                  make_batch(number, records, ClusterOracle::kNoOrder, kNoSequence,
                             client_.around().is_compacted)),
      [this, number, waits_for_all, leader,
       sent_at = client_.around().scheduler.now()](const auto& response) {
        auto& told = client_.around().oracle;
        const KafkaError error = error_of(response);
        if (error == KafkaError::kNone && waits_for_all)
          told.on_acked(number, offset_of(*response));
        if (error == KafkaError::kNone && !waits_for_all)
          client_.around().leases.on_acked(id_, leader, number, sent_at);
        if (error == KafkaError::kNone && !waits_for_all && client_.around().is_orderly)
          told.on_acked_by_leader(number, offset_of(*response));
        if (error == KafkaError::kNotEnoughReplicas ||
            error == KafkaError::kNotEnoughReplicasAfterAppend)
          told.on_refused(number);
        if (error != KafkaError::kNone) leader_.reset();
      });
}

}  // namespace millrace::sim
