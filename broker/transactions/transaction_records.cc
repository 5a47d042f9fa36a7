#include "broker/transactions/transaction_records.h"

#include <vector>

#include "base/check.h"
#include "proto/kafka/codec/reader.h"
#include "proto/kafka/codec/writer.h"

namespace millrace::broker {

namespace {

constexpr auto kCompactLengths = kafka::Lengths::kCompact;
constexpr std::int16_t kTransactionKey = 0;
constexpr std::int16_t kTransactionValue = 1;

// Tags of the value; those from 10,000 up are Millrace's own.
constexpr std::uint32_t kPreviousIdTag = 0;
constexpr std::uint32_t kNextIdTag = 1;
constexpr std::uint32_t kClientVersionTag = 2;
constexpr std::uint32_t kPreviousEpochTag = 10'000;
/// A tag of each topic. A topic that is recreated under the same name has another id.
constexpr std::uint32_t kTopicIdTag = 10'000;
constexpr std::int16_t kVersionWithNewEpochs = 2;

struct TopicPartitions {
  std::string name;
  TopicId id;
  std::vector<std::int32_t> partitions;
};

SharedBytes bytes_written(kafka::Writer& writer) {
  CHECK_MSG(writer.ok(), writer.status().error().message);
  return SharedBytes::own(writer.take().flatten());
}

void write_partitions(kafka::Writer& writer, const Transaction& transaction) {
  if (transaction.state == TransactionState::kEmpty) return writer.null_array(kCompactLengths);
  std::vector<TopicPartitions> topics;
  for (const auto& [id, name] : transaction.partitions) {
    if (topics.empty() || topics.back().id != id.topic_id)
      topics.push_back({name, id.topic_id, {}});
    topics.back().partitions.push_back(id.partition.value());
  }
  writer.array_count(kCompactLengths, topics.size(), "topics");
  for (const TopicPartitions& topic : topics) {
    writer.string(kCompactLengths, topic.name, "topic");
    writer.array_count(kCompactLengths, topic.partitions.size(), "partitions");
    for (const std::int32_t partition : topic.partitions) writer.int32(partition);
    kafka::TaggedFields tags;
    tags.add(kTopicIdTag, [&](kafka::Writer& to) { to.uuid(topic.id.uuid()); });
    writer.tags(std::move(tags), {});
  }
}

void write_tags(kafka::Writer& writer, const Transaction& transaction) {
  kafka::TaggedFields tags;
  const auto& previous = transaction.previous;
  if (previous.id != kNoProducerId)
    tags.add(kPreviousIdTag, [&](kafka::Writer& to) { to.int64(previous.id.value()); });
  if (transaction.next_producer_id != kNoProducerId)
    tags.add(kNextIdTag,
             [&](kafka::Writer& to) { to.int64(transaction.next_producer_id.value()); });
  if (transaction.has_new_epoch)
    tags.add(kClientVersionTag, [](kafka::Writer& to) { to.int16(kVersionWithNewEpochs); });
  if (previous.id != kNoProducerId)
    tags.add(kPreviousEpochTag, [&](kafka::Writer& to) { to.int16(previous.epoch.value()); });
  writer.tags(std::move(tags), {});
}

void read_topic(kafka::Reader& reader, TopicPartitions& topic) {
  topic.name = reader.string(kCompactLengths, "topic");
  topic.partitions = reader.array<std::int32_t>(
      kCompactLengths, sizeof(std::int32_t), "partitions",
      [&](std::int32_t& partition) { partition = reader.int32("partition"); });
  reader.tags([&](std::uint32_t tag) {
    if (tag == kTopicIdTag) topic.id = TopicId(reader.uuid("topic_id"));
    return tag == kTopicIdTag;
  });
}

bool read_tag(kafka::Reader& reader, std::uint32_t tag, Transaction& into) {
  switch (tag) {
    case kPreviousIdTag:
      into.previous.id = ProducerId(reader.int64("previous_producer_id"));
      return true;
    case kNextIdTag:
      into.next_producer_id = ProducerId(reader.int64("next_producer_id"));
      return true;
    case kClientVersionTag:
      into.has_new_epoch = reader.int16("client_transaction_version") >= kVersionWithNewEpochs;
      return true;
    case kPreviousEpochTag:
      into.previous.epoch = ProducerEpoch(reader.int16("previous_producer_epoch"));
      return true;
    default:
      return false;
  }
}

Result<Transaction> read_transaction(ByteView value) {
  kafka::Reader reader(SharedBytes::copy_of(value));
  if (reader.int16("version") != kTransactionValue)
    reader.fail_malformed("version", "is not that of a transaction");
  Transaction transaction;
  transaction.producer.id = ProducerId(reader.int64("producer_id"));
  transaction.producer.epoch = ProducerEpoch(reader.int16("producer_epoch"));
  transaction.timeout_ms = reader.int32("timeout_ms");
  transaction.state = static_cast<TransactionState>(reader.int8("state"));
  if (transaction.state < TransactionState::kEmpty ||
      transaction.state > TransactionState::kCompleteAbort)
    reader.fail_malformed("state", "is not one of a transaction");
  constexpr std::size_t kTopicBytesMin = 3;
  const auto topics = reader.nullable_array<TopicPartitions>(
      kCompactLengths, kTopicBytesMin, "topics",
      [&](TopicPartitions& topic) { read_topic(reader, topic); });
  for (const TopicPartitions& topic : topics.value_or(std::vector<TopicPartitions>())) {
    for (const std::int32_t partition : topic.partitions)
      transaction.partitions[{topic.id, PartitionIndex(partition)}] = topic.name;
  }
  transaction.changed_at = TimestampMs(reader.int64("last_update_timestamp"));
  transaction.started_at = TimestampMs(reader.int64("start_timestamp"));
  reader.tags([&](std::uint32_t tag) { return read_tag(reader, tag, transaction); });
  RETURN_IF_ERROR(reader.status());
  return transaction;
}

}  // namespace

KeyedRecord encode_transaction_record(const std::string& transactional_id,
                                      const Transaction* transaction) {
  kafka::Writer key;
  key.int16(kTransactionKey);
  key.string(kafka::Lengths::kFixed, transactional_id, "transactional_id");
  if (transaction == nullptr) return {bytes_written(key), std::nullopt};
  kafka::Writer value;
  value.int16(kTransactionValue);
  value.int64(transaction->producer.id.value());
  value.int16(transaction->producer.epoch.value());
  value.int32(transaction->timeout_ms);
  value.int8(static_cast<std::int8_t>(transaction->state));
  write_partitions(value, *transaction);
  value.int64(transaction->changed_at.value());
  value.int64(transaction->started_at.value());
  write_tags(value, *transaction);
  return {bytes_written(key), bytes_written(value)};
}

Result<TransactionRecord> decode_transaction_record(ByteView key, std::optional<ByteView> value) {
  kafka::Reader reader(SharedBytes::copy_of(key));
  if (reader.int16("version") != kTransactionKey)
    reader.fail_malformed("version", "is not that of a transactional id");
  TransactionRecord record{reader.string(kafka::Lengths::kFixed, "transactional_id"), std::nullopt};
  RETURN_IF_ERROR(reader.status());
  if (value) {
    ASSIGN_OR_RETURN(record.transaction, read_transaction(*value));
  }
  return record;
}

}  // namespace millrace::broker
