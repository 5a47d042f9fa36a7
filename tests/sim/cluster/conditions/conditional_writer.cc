#include "tests/sim/cluster/conditions/conditional_writer.h"

#include <fmt/format.h>

#include "proto/kafka/records/batch_builder.h"
#include "proto/kafka/records/condition_headers.h"

namespace millrace::sim {
namespace {

constexpr Duration kConditionalPauseMax = std::chrono::milliseconds(400);
constexpr Duration kConditionalRetryPause = std::chrono::milliseconds(100);
constexpr std::int64_t kHotKeys = 4;
constexpr std::int64_t kColdKeys = 150;
constexpr std::int64_t kFirstConditionalProducerId = 9'000'000;

/// The oracle finds the batch's number in its timestamp.
SharedBytes build_conditional_batch(BatchNumber number,
                                    const std::vector<ConditionalRecord>& records,
                                    const kafka::BatchOptions& options) {
  kafka::BatchBuilder builder(options);
  for (const ConditionalRecord& record : records) {
    const std::string key = std::to_string(record.key);
    const std::string offset = std::to_string(record.if_offset.value_or(kNoOffset).value());
    const std::string after = std::to_string(record.unchanged_after.value_or(kNoOffset).value());
    std::vector<kafka::BatchBuilder::Header> headers;
    if (record.if_offset) headers.emplace_back(kafka::kIfOffsetHeader, as_bytes(offset));
    if (record.unchanged_after) headers.emplace_back(kafka::kIfKeyUnchangedHeader, as_bytes(after));
    builder.add(ClusterOracle::kFirstTimestamp + number, as_bytes(key),
                record.is_tombstone ? std::nullopt : std::optional(as_bytes(key)), headers);
  }
  return builder.build();
}

}  // namespace

ConditionalWriter::ConditionalWriter(const ClientSurroundings& around, Random random,
                                     ConditionOracle& oracle, Kind kind, int number)
    : client_(around, random), oracle_(oracle), kind_(kind), number_(number) {
  write_later();
}

void ConditionalWriter::write_later() {
  batch_.reset();
  client_.around().scheduler.after(
      Duration(client_.random().between(0, kConditionalPauseMax.count())), [this] {
        if (is_finishing_) return;
        std::vector<ConditionalRecord> records(
            kind_ == Kind::kOwnKey ? 1 : 1 + client_.random().below(3));
        for (ConditionalRecord& record : records) record = draw_record();
        write(std::move(records));
      });
}

ConditionalRecord ConditionalWriter::draw_record() {
  Random& random = client_.random();
  const Offset position = oracle_.end() - 1;
  if (kind_ == Kind::kOwnKey) {
    const bool gives_position = was_refused_ || random.chance(1, 2);
    return {.key = -number_,
            .unchanged_after = gives_position ? position : oracle_.last_offset_of(-number_)};
  }
  ConditionalRecord record{
      .key = random.between(0, (random.chance(1, 3) ? kHotKeys : kColdKeys) - 1),
      .is_tombstone = random.chance(1, 3)};
  const auto choice = random.below(16);
  if (choice == 0) return record;
  if (choice == 1) {
    record.if_offset = oracle_.end() + random.between(0, 1);
  } else if (choice < 4) {
    record.unchanged_after = Offset(random.between(-1, position.value()));
  } else if (choice < 6) {
    record.unchanged_after = oracle_.last_offset_of(record.key);
  } else {
    record.unchanged_after = position;
  }
  return record;
}

BatchNumber ConditionalWriter::write(std::vector<ConditionalRecord> records) {
  const BatchNumber number = oracle_.new_batch(std::move(records));
  kafka::BatchOptions options;
  if (client_.random().chance(1, 8)) options.compression = kafka::Compression::kSnappy;
  if (kind_ != Kind::kPlain) {
    options.producer_id = ProducerId(kFirstConditionalProducerId + number_);
    options.producer_epoch = ProducerEpoch(epoch_);
    options.base_sequence = Sequence(sequence_);
  }
  batch_ = Batch{number, build_conditional_batch(number, oracle_.records_of(number), options)};
  send();
  return number;
}

void ConditionalWriter::send() {
  if (!leader_) {
    return client_.find_leader(PartitionIndex(0), [this](auto leader) {
      leader_ = leader;
      client_.around().scheduler.after(leader ? Duration(0) : kConditionalRetryPause,
                                       [this] { send(); });
    });
  }
  kafka::ProduceRequest request;
  request.acks = -1;
  request.timeout_ms = 2'000;
  auto& topic = request.topic_data.emplace_back();
  topic.topic_id = client_.around().topic_id;
  topic.partition_data.emplace_back().index = PartitionIndex(0);
  topic.partition_data.back().records = BytesChain(batch_->bytes);
  client_.ask<kafka::ProduceResponse>(leader_->node, 13, request,
                                      [this](const auto& response) { on_response(response); });
}

void ConditionalWriter::on_response(const std::optional<kafka::ProduceResponse>& response) {
  using kafka::KafkaError;
  const auto* const result =
      response ? &response->responses.at(0).partition_responses.at(0) : nullptr;
  const KafkaError error = result == nullptr ? KafkaError::kNetworkException : result->error_code;
  last_error_ = result == nullptr ? "no response" : result->error_message.value_or("");
  client_.around().say(fmt::format(
      "conditional batch {} at node {}: offset {}; {}", batch_->number, leader_->node.value(),
      result == nullptr ? -1 : result->base_offset.value(), last_error_));
  if (error == KafkaError::kInvalidRecord) {
    on_refused(last_error_);
    return write_later();
  }
  if (error == KafkaError::kNone) {
    oracle_.count(ConditionEvent::kStored);
    oracle_.on_committed(batch_->number, result->base_offset);
    sequence_ += static_cast<std::int32_t>(oracle_.records_of(batch_->number).size());
    may_have_unknown_record_ = was_refused_ = false;
    return write_later();
  }
  if (last_error_.starts_with("the leader is reading the keys"))
    oracle_.count(ConditionEvent::kLookBack);
  leader_.reset();
  if (error != KafkaError::kNotEnoughReplicas) batch_->has_unknown_attempt = true;
  if (kind_ == Kind::kPlain && batch_->has_unknown_attempt) return write_later();
  client_.around().scheduler.after(kConditionalRetryPause, [this] { send(); });
}

void ConditionalWriter::on_refused(const std::string& message) {
  constexpr std::pair<std::string_view, ConditionEvent> kReasons[] = {
      {kafka::kConflictMessagePrefix, ConditionEvent::kConflict},
      {"are deleted", ConditionEvent::kDeleted},
      {"removed tombstones", ConditionEvent::kPurged},
      {"lookback.bytes", ConditionEvent::kBeyondBytes},
      {"index.bytes", ConditionEvent::kBeyondMemory}};
  for (const auto& [words, event] : kReasons) {
    if (message.find(words) != std::string::npos) oracle_.count(event);
  }
  if (kind_ == Kind::kOwnKey && !may_have_unknown_record_ &&
      message.starts_with(kafka::kConflictMessagePrefix)) {
    client_.around().oracle.violate(
        fmt::format("{}: conditional batch {} of the only writer of its key was refused: {}",
                    oracle_.is_committed(batch_->number) ? "C2" : "C3", batch_->number, message));
  }
  if (batch_->has_unknown_attempt) {
    may_have_unknown_record_ = true;
  } else {
    oracle_.on_refused(batch_->number);
  }
  was_refused_ = true;
  ++epoch_;
  sequence_ = 0;
}

std::string ConditionalWriter::describe() const {
  return fmt::format("conditional writer {}: batch {}, last error: {}", number_,
                     batch_ ? batch_->number : -1, last_error_);
}

}  // namespace millrace::sim
