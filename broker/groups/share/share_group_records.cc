#include "broker/groups/share/share_group_records.h"

#include <absl/strings/numbers.h>
#include <absl/strings/str_split.h>
#include <fmt/format.h>

#include <algorithm>
#include <vector>

#include "broker/coordination/record_bytes.h"
#include "proto/kafka/codec/reader.h"

namespace millrace::broker {

namespace {

constexpr std::int16_t kShareMemberKey = 10;
constexpr std::int16_t kShareEpochKey = 11;

ShareMemberProfile read_share_profile(kafka::Reader& reader) {
  using kafka::Lengths;
  ShareMemberProfile profile{
      reader.nullable_string(Lengths::kCompact, "rack_id"),
      reader.string(Lengths::kCompact, "client_id"),
      reader.string(Lengths::kCompact, "client_host"),
      reader.array<std::string>(Lengths::kCompact, 1, "topics", [&](std::string& topic) {
        topic = reader.string(Lengths::kCompact, "topic");
      })};
  std::ranges::sort(profile.topics);
  profile.topics.erase(std::ranges::unique(profile.topics).begin(), profile.topics.end());
  return profile;
}

}  // namespace

KeyedRecord encode(const ShareEpochRecord& record) {
  kafka::Writer writer;
  writer.int16(kShareEpochKey);
  writer.string(kafka::Lengths::kFixed, record.group_id, "group");
  KeyedRecord encoded{take_bytes(writer), std::nullopt};
  if (!record.epoch) return encoded;
  writer.int16(0);
  writer.int32(*record.epoch);
  writer.int64(0);  // Kafka's hash of the topics
  writer.tags({});
  encoded.value = take_bytes(writer);
  return encoded;
}

KeyedRecord encode(const ShareMemberRecord& record) {
  using kafka::Lengths;
  kafka::Writer writer;
  writer.int16(kShareMemberKey);
  writer.string(Lengths::kFixed, record.group_id, "group");
  writer.string(Lengths::kFixed, record.member_id, "member");
  KeyedRecord encoded{take_bytes(writer), std::nullopt};
  if (!record.profile) return encoded;
  writer.int16(0);
  writer.nullable_string(Lengths::kCompact, record.profile->rack, "rack_id");
  writer.string(Lengths::kCompact, record.profile->client_id, "client_id");
  writer.string(Lengths::kCompact, record.profile->client_host, "client_host");
  writer.array_count(Lengths::kCompact, record.profile->topics.size(), "topics");
  for (const std::string& topic : record.profile->topics)
    writer.string(Lengths::kCompact, topic, "topic");
  writer.tags({});
  encoded.value = take_bytes(writer);
  return encoded;
}

Result<AnyShareGroupRecord> decode_share_group_record(ByteView key, std::optional<ByteView> value) {
  kafka::Reader key_reader(SharedBytes::copy_of(key));
  const std::int16_t kind = key_reader.int16("version");
  if (kind != kShareMemberKey && kind != kShareEpochKey) return AnyShareGroupRecord();
  kafka::Reader reader(value ? SharedBytes::copy_of(*value) : SharedBytes());
  if (value && reader.int16("version") != 0)
    reader.fail_malformed("version", "is not supported for a record of a share group");
  std::string group_id = key_reader.string(kafka::Lengths::kFixed, "group");
  AnyShareGroupRecord record;
  if (kind == kShareEpochKey) {
    record = ShareEpochRecord{std::move(group_id),
                              value ? std::optional(reader.int32("epoch")) : std::nullopt};
  } else {
    record =
        ShareMemberRecord{std::move(group_id), key_reader.string(kafka::Lengths::kFixed, "member"),
                          value ? std::optional(read_share_profile(reader)) : std::nullopt};
  }
  RETURN_IF_ERROR(key_reader.status());
  RETURN_IF_ERROR(reader.status());
  return record;
}

CommittedOffset committed_offset_of(const ShareOffset& offset, TopicId topic) {
  const ShareLocation& location = offset.location;
  return {.offset = location.start.offset,
          .leader_epoch = location.start.leader_epoch,
          .metadata = fmt::format("{}:{}:{}:{}", kShareProtocolType, location.state_id.value(),
                                  location.home.value(), offset.partition_count),
          .topic_id = topic};
}

std::optional<ShareOffset> share_offset_in(const CommittedOffset& committed, TopicId topic) {
  const std::vector<std::string> parts = absl::StrSplit(committed.metadata, ':');
  std::uint64_t state_id = 0;
  std::int32_t home = 0;
  std::int32_t partition_count = 0;
  if (committed.topic_id != topic || parts.size() != 4 || parts[0] != kShareProtocolType ||
      !absl::SimpleAtoi(parts[1], &state_id) || !absl::SimpleAtoi(parts[2], &home) || home < 0 ||
      !absl::SimpleAtoi(parts[3], &partition_count))
    return std::nullopt;
  const SharePosition start{committed.offset, committed.leader_epoch};
  return ShareOffset{{ShareStateId(state_id), PartitionIndex(home), start}, partition_count};
}

}  // namespace millrace::broker
