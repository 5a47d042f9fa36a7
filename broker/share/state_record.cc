#include "broker/share/state_record.h"

#include "broker/coordination/record_bytes.h"
#include "proto/kafka/codec/reader.h"

namespace millrace::broker {

namespace {

/// Kafka's own records have the keys 0 and 1. Its tools skip keys that they do not know.
constexpr std::int16_t kShareStateKey = 10'000;
constexpr std::int16_t kShareStateValue = 0;

}  // namespace

KeyedRecord encode(const ShareStateRecord& record) {
  const auto& [group, partition] = record.key.partition;
  kafka::Writer writer;
  writer.int16(kShareStateKey);
  writer.string(kafka::Lengths::kFixed, group, "group");
  writer.uuid(partition.topic_id.uuid());
  writer.int32(partition.partition.value());
  writer.int64(static_cast<std::int64_t>(record.key.state_id.value()));
  KeyedRecord encoded{take_bytes(writer), std::nullopt};
  if (!record.value) return encoded;
  writer.int16(kShareStateValue);
  writer.int32(record.value->leader_epoch.value());
  writer.int64(static_cast<std::int64_t>(record.value->number));
  writer.int64(record.value->changed_at.value());
  writer.bytes(kafka::Lengths::kFixed, record.value->snapshot, "snapshot");
  encoded.value = take_bytes(writer);
  return encoded;
}

Result<ShareStateRecord> decode_share_state_record(ByteView key, std::optional<ByteView> value) {
  ShareStateRecord record;
  kafka::Reader key_reader(SharedBytes::copy_of(key));
  if (key_reader.int16("version") != kShareStateKey)
    key_reader.fail_malformed("version", "is not supported for a key of __share_group_state");
  record.key.partition.group = key_reader.string(kafka::Lengths::kFixed, "group");
  record.key.partition.partition = {TopicId(key_reader.uuid("topic_id")),
                                    PartitionIndex(key_reader.int32("partition"))};
  record.key.state_id = ShareStateId(static_cast<std::uint64_t>(key_reader.int64("state_id")));
  RETURN_IF_ERROR(key_reader.status());
  if (!value) return record;
  kafka::Reader reader(SharedBytes::copy_of(*value));
  if (reader.int16("version") != kShareStateValue)
    reader.fail_malformed("version", "is not supported for a value of __share_group_state");
  record.value = {
      LeaderEpoch(reader.int32("leader_epoch")), static_cast<std::uint64_t>(reader.int64("number")),
      TimestampMs(reader.int64("changed_at")), reader.bytes(kafka::Lengths::kFixed, "snapshot")};
  RETURN_IF_ERROR(reader.status());
  return record;
}

}  // namespace millrace::broker
