#include "broker/groups/group_records.h"

#include <algorithm>

#include "broker/coordination/record_bytes.h"
#include "broker/limits.h"
#include "proto/kafka/codec/reader.h"
#include "proto/kafka/codec/writer.h"

namespace millrace::broker {

namespace {

using kafka::Reader;
using kafka::Writer;

constexpr auto kFixed = kafka::Lengths::kFixed;

// The version of a key identifies the kind of record.
constexpr std::int16_t kFirstOffsetKey = 0;
constexpr std::int16_t kOffsetKey = 1;
constexpr std::int16_t kGroupKey = 2;
// Versions of values: the first that have all fields, without compact lengths. The expiry time of
// an offset is the exception: only version 1 has it.
constexpr std::int16_t kOffsetValue = 3;
constexpr std::int16_t kOffsetValueWithExpiry = 1;
constexpr std::int16_t kGroupValue = 3;
constexpr std::int8_t kCopiedOffsetFlag = 1;

CommittedOffset read_offset(Reader& reader) {
  CommittedOffset committed;
  const std::int16_t version = reader.int16("version");
  if (version > kOffsetValue || version < 0) {
    reader.fail_malformed("version", "is not supported for an offset record");
    return committed;
  }
  committed.offset = Offset(reader.int64("offset"));
  if (version >= 3) committed.leader_epoch = LeaderEpoch(reader.int32("leader_epoch"));
  committed.metadata = reader.string(kFixed, "metadata");
  committed.committed_at = TimestampMs(reader.int64("commit_timestamp"));
  const bool can_expire = version == kOffsetValueWithExpiry;
  if (can_expire) {
    const TimestampMs expires_at(reader.int64("expire_timestamp"));
    if (expires_at >= committed.committed_at && committed.committed_at >= TimestampMs(0)) {
      committed.retention =
          std::min(std::chrono::milliseconds(expires_at - committed.committed_at), kGroupTimeMax);
    }
  }
  if ((version == kOffsetValue || can_expire) && reader.ok() && reader.remaining() >= Uuid::kBytes)
    committed.topic_id = TopicId(reader.uuid("topic_id"));
  if (!committed.topic_id.is_zero() && reader.ok() && reader.remaining() > 0)
    committed.is_copy = (reader.int8("flags") & kCopiedOffsetFlag) != 0;
  return committed;
}

MemberRecord read_member(Reader& reader, std::int16_t version) {
  MemberRecord member;
  member.id = reader.string(kFixed, "member_id");
  if (version >= 3) member.instance_id = reader.nullable_string(kFixed, "group_instance_id");
  member.client_id = reader.string(kFixed, "client_id");
  member.client_host = reader.string(kFixed, "client_host");
  if (version >= 1) member.rebalance_timeout_ms = reader.int32("rebalance_timeout");
  member.session_timeout_ms = reader.int32("session_timeout");
  if (version < 1) member.rebalance_timeout_ms = member.session_timeout_ms;
  member.subscription = reader.bytes(kFixed, "subscription");
  member.assignment = reader.bytes(kFixed, "assignment");
  return member;
}

GroupState read_group(Reader& reader) {
  GroupState state;
  const std::int16_t version = reader.int16("version");
  if (version > kGroupValue || version < 0) {
    reader.fail_malformed("version", "is not supported for a group record");
    return state;
  }
  state.protocol_type = reader.string(kFixed, "protocol_type");
  state.generation = reader.int32("generation");
  state.protocol = reader.nullable_string(kFixed, "protocol");
  state.leader = reader.nullable_string(kFixed, "leader");
  if (version >= 2) state.changed_at = TimestampMs(reader.int64("current_state_timestamp"));
  constexpr std::size_t kMemberBytesMin = 18;
  state.members = reader.array<MemberRecord>(
      kFixed, kMemberBytesMin, "members",
      [&](MemberRecord& member) { member = read_member(reader, version); });
  return state;
}

void write_member(Writer& writer, const MemberRecord& member) {
  writer.string(kFixed, member.id, "member_id");
  writer.nullable_string(kFixed, member.instance_id, "group_instance_id");
  writer.string(kFixed, member.client_id, "client_id");
  writer.string(kFixed, member.client_host, "client_host");
  writer.int32(member.rebalance_timeout_ms);
  writer.int32(member.session_timeout_ms);
  writer.bytes(kFixed, member.subscription, "subscription");
  writer.bytes(kFixed, member.assignment, "assignment");
}

}  // namespace

KeyedRecord encode(const OffsetRecord& record) {
  Writer key;
  key.int16(kOffsetKey);
  key.string(kFixed, record.group_id, "group");
  key.string(kFixed, record.partition.first, "topic");
  key.int32(record.partition.second.value());
  KeyedRecord encoded{take_bytes(key), std::nullopt};
  if (!record.committed) return encoded;
  const CommittedOffset& committed = *record.committed;
  Writer value;
  // Requests that ask for a retention time have no leader epoch.
  value.int16(committed.retention ? kOffsetValueWithExpiry : kOffsetValue);
  value.int64(committed.offset.value());
  if (!committed.retention) value.int32(committed.leader_epoch.value());
  value.string(kFixed, committed.metadata, "metadata");
  value.int64(committed.committed_at.value());
  if (committed.retention)
    value.int64((committed.committed_at + committed.retention->count()).value());
  // A Millrace extension, after the last field that Kafka's readers decode.
  if (!committed.topic_id.is_zero()) value.uuid(committed.topic_id.uuid());
  if (!committed.topic_id.is_zero() && committed.is_copy) value.int8(kCopiedOffsetFlag);
  encoded.value = take_bytes(value);
  return encoded;
}

KeyedRecord encode(const GroupStateRecord& record) {
  Writer key;
  key.int16(kGroupKey);
  key.string(kFixed, record.group_id, "group");
  KeyedRecord encoded{take_bytes(key), std::nullopt};
  if (!record.state) return encoded;
  const GroupState& state = *record.state;
  Writer value;
  value.int16(kGroupValue);
  value.string(kFixed, state.protocol_type, "protocol_type");
  value.int32(state.generation);
  value.nullable_string(kFixed, state.protocol, "protocol");
  value.nullable_string(kFixed, state.leader, "leader");
  value.int64(state.changed_at.value());
  value.array_count(kFixed, state.members.size(), "members");
  for (const MemberRecord& member : state.members) write_member(value, member);
  encoded.value = take_bytes(value);
  return encoded;
}

Result<AnyGroupRecord> decode_group_record(ByteView key, std::optional<ByteView> value) {
  Reader key_reader(SharedBytes::copy_of(key));
  const std::int16_t kind = key_reader.int16("version");
  if (key_reader.ok() && (kind < kFirstOffsetKey || kind > kGroupKey)) return AnyGroupRecord();
  Reader value_reader(value ? SharedBytes::copy_of(*value) : SharedBytes());
  AnyGroupRecord record;
  std::string group_id = key_reader.string(kFixed, "group");
  if (kind == kGroupKey) {
    GroupStateRecord group{std::move(group_id), std::nullopt};
    if (value) group.state = read_group(value_reader);
    record = std::move(group);
  } else {
    OffsetRecord offset{std::move(group_id), {}, std::nullopt};
    offset.partition.first = key_reader.string(kFixed, "topic");
    offset.partition.second = PartitionIndex(key_reader.int32("partition"));
    if (value) offset.committed = read_offset(value_reader);
    record = std::move(offset);
  }
  RETURN_IF_ERROR(key_reader.status());
  RETURN_IF_ERROR(value_reader.status());
  return record;
}

}  // namespace millrace::broker
