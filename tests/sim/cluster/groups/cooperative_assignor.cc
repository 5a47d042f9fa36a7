#include "tests/sim/cluster/groups/cooperative_assignor.h"

#include "proto/kafka/codec/consumer_protocol.h"
#include "proto/kafka/codec/writer.h"
#include "tests/sim/cluster/groups/group_member.h"

namespace millrace::sim {

SharedBytes subscription_with(const std::set<PartitionIndex>& owned) {
  constexpr auto kFixed = kafka::Lengths::kFixed;
  kafka::Writer writer;
  writer.int16(1);
  writer.array_count(kFixed, 1, "topics");
  writer.string(kFixed, GroupMember::kTopic, "topic");
  writer.nullable_bytes(kFixed, std::nullopt, "user_data");
  writer.array_count(kFixed, 1, "owned");
  writer.string(kFixed, GroupMember::kTopic, "topic");
  writer.array_count(kFixed, owned.size(), "partitions");
  for (const PartitionIndex each : owned) writer.int32(each.value());
  return SharedBytes::own(writer.take().flatten());
}

void assign_cooperatively(const kafka::JoinGroupResponse& joined, std::int32_t partitions,
                          kafka::SyncGroupRequest& request) {
  const std::size_t count = joined.members.size();
  std::set<PartitionIndex> withheld;
  for (std::size_t i = 0; i < count; ++i) {
    const auto subscription = kafka::decode_subscription(joined.members[i].metadata);
    for (const PartitionIndex each : subscription->owned.at(0).partitions) {
      if (static_cast<std::size_t>(each.value()) % count != i) withheld.insert(each);
    }
  }
  for (std::size_t i = 0; i < count; ++i) {
    kafka::PartitionsOfTopic share{GroupMember::kTopic, {}};
    for (auto index = static_cast<std::int32_t>(i); index < partitions;
         index += static_cast<std::int32_t>(count)) {
      if (!withheld.contains(PartitionIndex(index))) share.partitions.emplace_back(index);
    }
    request.assignments.push_back(
        {joined.members[i].member_id, kafka::encode_assignment({share}, 1), {}});
  }
}

}  // namespace millrace::sim
