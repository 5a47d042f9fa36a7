#include "proto/kafka/codec/consumer_protocol.h"

#include <algorithm>

#include "base/check.h"
#include "proto/kafka/codec/reader.h"
#include "proto/kafka/codec/writer.h"

namespace millrace::kafka {

namespace {

constexpr std::int16_t kSubscriptionWithOwned = 1;
constexpr std::int16_t kSubscriptionWithRack = 3;
constexpr std::int16_t kAssignmentVersionMax = 3;

std::vector<PartitionsOfTopic> read_partitions(Reader& reader) {
  constexpr std::size_t kTopicBytesMin = 6;
  auto topics = reader.array<PartitionsOfTopic>(
      Lengths::kFixed, kTopicBytesMin, "topics", [&](PartitionsOfTopic& each) {
        each.topic = reader.string(Lengths::kFixed, "topic");
        each.partitions = reader.array<PartitionIndex>(
            Lengths::kFixed, sizeof(std::int32_t), "partitions",
            [&](PartitionIndex& index) { index = PartitionIndex(reader.int32("partition")); });
      });
  return reader.ok() ? topics : std::vector<PartitionsOfTopic>();
}

SharedBytes end_without_user_data(Writer& writer) {
  writer.nullable_bytes(Lengths::kFixed, std::nullopt, "user_data");
  CHECK_MSG(writer.ok(), writer.status().error().message);
  return SharedBytes::own(writer.take().flatten());
}

}  // namespace

std::optional<ConsumerSubscription> decode_subscription(const SharedBytes& bytes) {
  constexpr std::size_t kNameBytesMin = 2;
  Reader reader(bytes);
  ConsumerSubscription subscription;
  subscription.version = reader.int16("version");
  subscription.topics = reader.array<std::string>(
      Lengths::kFixed, kNameBytesMin, "topics",
      [&](std::string& topic) { topic = reader.string(Lengths::kFixed, "topic"); });
  if (!reader.ok()) return std::nullopt;
  reader.nullable_bytes(Lengths::kFixed, "user_data");
  if (subscription.version >= kSubscriptionWithOwned) subscription.owned = read_partitions(reader);
  if (subscription.version >= kSubscriptionWithRack) {
    reader.int32("generation");
    auto rack = reader.nullable_string(Lengths::kFixed, "rack");
    if (reader.ok()) subscription.rack = std::move(rack);
  }
  return subscription;
}

SharedBytes encode_subscription(const std::vector<std::string>& topics) {
  Writer writer;
  writer.int16(0);
  writer.array_count(Lengths::kFixed, topics.size(), "topics");
  for (const std::string& topic : topics) writer.string(Lengths::kFixed, topic, "topic");
  return end_without_user_data(writer);
}

std::optional<ConsumerAssignment> decode_assignment(const SharedBytes& bytes) {
  ConsumerAssignment assignment;
  if (bytes.empty()) return assignment;
  Reader reader(bytes);
  reader.int16("version");
  assignment.topics = read_partitions(reader);
  if (!reader.ok()) return std::nullopt;
  const auto user_data = reader.nullable_bytes(Lengths::kFixed, "user_data");
  assignment.has_user_data = user_data && !user_data->empty();
  return assignment;
}

SharedBytes encode_assignment(const std::vector<PartitionsOfTopic>& topics, std::int16_t version) {
  Writer writer;
  writer.int16(std::clamp<std::int16_t>(version, 0, kAssignmentVersionMax));
  writer.array_count(Lengths::kFixed, topics.size(), "topics");
  for (const auto& [topic, partitions] : topics) {
    writer.string(Lengths::kFixed, topic, "topic");
    writer.array_count(Lengths::kFixed, partitions.size(), "partitions");
    for (const PartitionIndex index : partitions) writer.int32(index.value());
  }
  return end_without_user_data(writer);
}

}  // namespace millrace::kafka
