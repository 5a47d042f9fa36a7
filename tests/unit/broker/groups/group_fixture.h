#pragma once

#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "broker/coordination/coordinator_topics.h"
#include "proto/kafka/messages/delete_groups.h"
#include "proto/kafka/messages/find_coordinator.h"
#include "proto/kafka/messages/offset_commit.h"
#include "proto/kafka/messages/offset_delete.h"
#include "proto/kafka/messages/offset_fetch.h"
#include "tests/support/broker_harness/requests.h"
#include "tests/support/catch.h"

/// A cluster of one node that receives group requests as clients send them.
namespace millrace::broker {

inline constexpr std::int16_t kJoinVersion = 9;
inline constexpr std::int16_t kCommitVersion = 9;
inline constexpr const char* kGroup = "readers";

inline SharedBytes bytes(std::string_view text) {
  return SharedBytes::copy_of(as_bytes(text));
}

/// Returns a subscription of version 0, as Kafka's consumers encode it.
inline SharedBytes subscription_to(std::string_view topic) {
  std::string text("\0\0\0\0\0\1\0", 7);
  text += static_cast<char>(topic.size());
  text += topic;
  return bytes(text + "\xFF\xFF\xFF\xFF");
}

/// A cluster of one node with a topic, and helpers for group requests.
struct Fixture {
  explicit Fixture(std::size_t shards = 2, std::map<std::string, std::string> settings = {})
      : Fixture(sim::BrokerOptions{.shards = shards, .settings = std::move(settings)}) {}
  explicit Fixture(sim::BrokerOptions options) : broker(std::move(options)) {
    broker.create_topic("orders", 2, {{"retention.ms", "-1"}});
    const auto found = find();
    REQUIRE(found.error_code == kafka::KafkaError::kNone);
    REQUIRE(found.node_id == sim::BrokerHarness::kNode);
  }

  kafka::FindCoordinatorResponse find() {
    kafka::FindCoordinatorRequest request;
    request.key = kGroup;
    return broker.ask<kafka::FindCoordinatorResponse>(3, request);
  }

  kafka::KafkaError commit(std::int64_t offset, std::int32_t generation = -1,
                           const std::string& member_id = "", const std::string& metadata = "") {
    kafka::OffsetCommitRequest request;
    request.group_id = kGroup;
    request.generation_id_or_member_epoch = generation;
    request.member_id = member_id;
    auto& topic = request.topics.emplace_back();
    topic.name = "orders";
    auto& partition = topic.partitions.emplace_back();
    partition.partition_index = PartitionIndex(1);
    partition.committed_offset = Offset(offset);
    partition.committed_metadata = metadata;
    const auto response = broker.ask<kafka::OffsetCommitResponse>(kCommitVersion, request);
    return response.topics.at(0).partitions.at(0).error_code;
  }

  /// As commit() does, but does not wait for the response.
  RequestId send_commit(std::int64_t offset) {
    kafka::OffsetCommitRequest request;
    request.group_id = kGroup;
    request.topics = {
        {"orders", {}, {{PartitionIndex(1), Offset(offset), kNoLeaderEpoch, "", {}}}, {}}};
    const RequestId sent = broker.send(broker.connect(), kCommitVersion, request);
    broker.settle();
    return sent;
  }
  kafka::KafkaError answer_to_commit(RequestId sent) {
    const auto response = broker.response_to<kafka::OffsetCommitResponse>(sent, kCommitVersion);
    return response.topics.at(0).partitions.at(0).error_code;
  }

  /// The error of the group, or else that of the partition.
  kafka::KafkaError delete_offset(const std::string& topic, std::int32_t partition = 1) {
    kafka::OffsetDeleteRequest request;
    request.group_id = kGroup;
    request.topics = {{topic, {{PartitionIndex(partition), {}}}, {}}};
    const auto response = broker.ask<kafka::OffsetDeleteResponse>(0, request);
    if (response.error_code != kafka::KafkaError::kNone) return response.error_code;
    return response.topics.at(0).partitions.at(0).error_code;
  }

  /// Returns the committed offset of partition 1, which commit() sets.
  Offset committed(std::int16_t version = 7) {
    kafka::OffsetFetchRequest request;
    if (version < 8) {
      request.group_id = kGroup;
      request.topics = {{"orders", {PartitionIndex(1)}, {}}};
      const auto response = broker.ask<kafka::OffsetFetchResponse>(version, request);
      REQUIRE(response.error_code == kafka::KafkaError::kNone);
      return response.topics.at(0).partitions.at(0).committed_offset;
    }
    auto& group = request.groups.emplace_back();
    group.group_id = kGroup;
    group.topics.reset();  // all
    const auto response = broker.ask<kafka::OffsetFetchResponse>(version, request);
    REQUIRE(response.groups.at(0).error_code == kafka::KafkaError::kNone);
    return response.groups.at(0).topics.at(0).partitions.at(0).committed_offset;
  }

  kafka::DescribeGroupsResponse::DescribedGroup describe() {
    kafka::DescribeGroupsRequest request;
    request.groups = {kGroup};
    return broker.ask<kafka::DescribeGroupsResponse>(6, request).groups.at(0);
  }

  sim::BrokerHarness broker;
};

/// Simulates the client library of a classic consumer.
class Member {
 public:
  explicit Member(sim::BrokerHarness& broker, std::optional<std::string> instance = std::nullopt)
      : broker_(broker), connection_(broker.connect()), instance_(std::move(instance)) {}

  void begin_join() {
    kafka::JoinGroupRequest request;
    request.group_id = kGroup;
    request.session_timeout_ms = 10'000;
    request.rebalance_timeout_ms = 20'000;
    request.member_id = id;
    request.group_instance_id = instance_;
    request.protocol_type = protocol_type;
    request.protocols = {{"range", subscription, {}}};
    waiting_ = broker_.send(connection_, kJoinVersion, request);
    broker_.settle();
  }
  /// Sends a second JoinGroup if the member has no id yet. Returns false while the group waits for
  /// other members.
  bool end_join() {
    auto reply = broker_.take_reply(waiting_);
    if (!reply) return false;
    joined = broker_.decode<kafka::JoinGroupResponse>(*reply, kJoinVersion);
    id = joined.member_id;
    if (joined.error_code != kafka::KafkaError::kMemberIdRequired) return true;
    begin_join();
    return end_join();
  }
  void begin_sync(const std::vector<std::pair<std::string, std::string>>& assignments = {}) {
    kafka::SyncGroupRequest request;
    request.group_id = kGroup;
    request.generation_id = joined.generation_id;
    request.member_id = id;
    request.group_instance_id = instance_;
    request.protocol_type = protocol_type;
    request.protocol_name = "range";
    for (const auto& [member, assignment] : assignments)
      request.assignments.push_back({member, bytes(assignment), {}});
    waiting_ = broker_.send(connection_, 5, request);
    broker_.settle();
  }
  kafka::SyncGroupResponse end_sync() {
    return broker_.response_to<kafka::SyncGroupResponse>(waiting_, 5);
  }
  kafka::KafkaError heartbeat() {
    kafka::HeartbeatRequest request;
    request.group_id = kGroup;
    request.generation_id = joined.generation_id;
    request.member_id = id;
    request.group_instance_id = instance_;
    return broker_.ask<kafka::HeartbeatResponse>(4, request).error_code;
  }
  kafka::KafkaError leave() {
    kafka::LeaveGroupRequest request;
    request.group_id = kGroup;
    request.members = {{id, instance_, std::nullopt, {}}};
    return broker_.ask<kafka::LeaveGroupResponse>(5, request).members.at(0).error_code;
  }

  std::string id;
  std::string protocol_type = "consumer";
  SharedBytes subscription = bytes("subscription");  // not in the consumer format
  kafka::JoinGroupResponse joined;

 private:
  sim::BrokerHarness& broker_;
  const ConnectionId connection_;
  const std::optional<std::string> instance_;
  RequestId waiting_;
};

/// The first member of a group, with an assignment.
inline void enter(Fixture& f, Member& member) {
  member.begin_join();
  while (!member.end_join()) f.broker.pass(std::chrono::milliseconds(100));
  REQUIRE(member.joined.error_code == kafka::KafkaError::kNone);
  member.begin_sync({{member.id, "all of it"}});
  REQUIRE(as_text(member.end_sync().assignment.view()) == "all of it");
}

inline void elect_coordinator(sim::BrokerHarness& broker, const std::string& group_id,
                              NodeId leader) {
  const auto& topic = broker.topic(kOffsetsTopic);
  const PartitionIndex index = offsets_partition_of(group_id, 50);
  controller::Partition state = topic.partitions[static_cast<std::size_t>(index.value())];
  state.leader = leader;
  state.leader_epoch = LeaderEpoch(state.leader_epoch.value() + 1);
  state.partition_epoch = PartitionEpoch(state.partition_epoch.value() + 1);
  broker.commit({controller::PartitionRecord{{topic.id, index}, state}});
  broker.settle();
}

}  // namespace millrace::broker
