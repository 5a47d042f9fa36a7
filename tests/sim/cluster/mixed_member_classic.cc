#include <algorithm>
#include <vector>

#include "proto/kafka/codec/consumer_protocol.h"
#include "proto/kafka/codec/writer.h"
#include "proto/kafka/messages/heartbeat.h"
#include "proto/kafka/messages/leave_group.h"
#include "proto/kafka/messages/sync_group.h"
#include "tests/sim/cluster/group_member.h"
#include "tests/sim/cluster/mixed_member.h"

/// The classic protocol of a MixedMember, with a cooperative assignor.
namespace millrace::sim {
namespace {

using kafka::KafkaError;

constexpr std::int64_t kClassicPauseMs = 200;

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

/// Assigns round-robin, but leaves out partitions that another member owns and must revoke first.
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

}  // namespace

void MixedMember::join() {
  if (is_eager_) process_.assigned.clear();
  give_up();
  kafka::JoinGroupRequest request;
  request.group_id = kGroup;
  request.session_timeout_ms = kSessionMs;
  request.rebalance_timeout_ms = kRebalanceMs;
  request.member_id = process_.id;
  request.group_instance_id = instance_;
  request.protocol_type = "consumer";
  request.protocols = {{"in turns", subscription_with(process_.assigned), {}}};
  ask<kafka::JoinGroupResponse>(9, request, [this](const auto& response) {
    if (response && response->error_code == KafkaError::kMemberIdRequired)
      process_.id = response->member_id;
    if (!response || !is_well(response->error_code)) return go_on(pause(kClassicPauseMs));
    process_.id = response->member_id;
    sync(*response);
  });
}

void MixedMember::sync(const kafka::JoinGroupResponse& joined) {
  kafka::SyncGroupRequest request;
  request.group_id = kGroup;
  request.generation_id = joined.generation_id;
  request.member_id = process_.id;
  request.group_instance_id = instance_;
  request.protocol_type = joined.protocol_type;
  request.protocol_name = joined.protocol_name;
  if (joined.leader == process_.id && !joined.skip_assignment)
    assign_cooperatively(joined, plan_.partitions, request);
  ask<kafka::SyncGroupResponse>(
      5, request, [this, generation = joined.generation_id](const auto& response) {
        if (response && is_well(response->error_code)) {
          const auto assignment = kafka::decode_assignment(response->assignment);
          std::set<PartitionIndex> partitions;
          for (const auto& topic : assignment->topics)
            partitions.insert(topic.partitions.begin(), topic.partitions.end());
          const bool has_lost_some = !std::ranges::includes(partitions, process_.assigned);
          process_.epoch = generation;
          process_.must_join = has_lost_some;
          on_assigned(std::move(partitions));
        }
        go_on(pause(kClassicPauseMs));
      });
}

void MixedMember::classic_heartbeat() {
  kafka::HeartbeatRequest request;
  request.group_id = kGroup;
  request.generation_id = process_.epoch;
  request.member_id = process_.id;
  request.group_instance_id = instance_;
  ask<kafka::HeartbeatResponse>(4, request, [this, sent = now()](const auto& response) {
    if (response && is_well(response->error_code)) process_.heartbeat_at = sent;
    go_on(pause(kClassicPauseMs));
  });
}

/// Static members send no LeaveGroup.
void MixedMember::classic_leave() {
  const auto restart = [this](const auto&) {
    start_process();
    go_on(pause(kSessionMs / 2));
  };
  if (instance_ || process_.id.empty()) return restart(0);
  kafka::LeaveGroupRequest request;
  request.group_id = kGroup;
  request.members = {{process_.id, std::nullopt, std::nullopt, {}}};
  ask<kafka::LeaveGroupResponse>(5, request, restart);
}

}  // namespace millrace::sim
