#pragma once

#include <set>
#include <string>
#include <utility>
#include <vector>

#include "tests/unit/broker/groups/group_fixture.h"

namespace millrace::broker {

using Indexes = std::set<int>;

/// Simulates the client library of a KIP-848 member.
class Consumer {
 public:
  Consumer(sim::BrokerHarness& broker, std::string member_id)
      : id(std::move(member_id)), broker_(broker) {}

  /// Returns a full heartbeat, which reports the last assignment as owned.
  [[nodiscard]] kafka::ConsumerGroupHeartbeatRequest request() const {
    auto request = partial_request();
    request.instance_id = instance;
    request.rebalance_timeout_ms = 20'000;
    request.subscribed_topic_names = topics;
    request.subscribed_topic_regex = pattern;
    request.server_assignor = assignor;
    request.topic_partitions.emplace();
    for (const auto& topic : told)
      request.topic_partitions->push_back({topic.topic_id, topic.partitions, {}});
    return request;
  }
  /// Returns a heartbeat without the optional fields, which a member sends while nothing changes.
  [[nodiscard]] kafka::ConsumerGroupHeartbeatRequest partial_request() const {
    kafka::ConsumerGroupHeartbeatRequest request;
    request.group_id = kGroup;
    request.member_id = id;
    request.member_epoch = epoch;
    return request;
  }
  /// Sends the request without applying the response to the member.
  kafka::ConsumerGroupHeartbeatResponse ask(const kafka::ConsumerGroupHeartbeatRequest& request) {
    return broker_.ask<kafka::ConsumerGroupHeartbeatResponse>(1, request);
  }
  kafka::KafkaError take(const kafka::ConsumerGroupHeartbeatResponse& response) {
    if (response.error_code != kafka::KafkaError::kNone) return response.error_code;
    epoch = response.member_epoch;
    interval_ms = response.heartbeat_interval_ms;
    if (response.assignment) told = response.assignment->topic_partitions;
    return response.error_code;
  }
  kafka::KafkaError heartbeat() { return take(ask(request())); }
  kafka::KafkaError leave(std::int32_t with_epoch = -1) {
    auto leaving = request();
    leaving.member_epoch = with_epoch;
    return ask(leaving).error_code;
  }
  RequestId send() {
    const RequestId sent = broker_.send(broker_.connect(), 1, request());
    broker_.settle();
    return sent;
  }
  kafka::KafkaError take_answer(RequestId sent) {
    return take(broker_.response_to<kafka::ConsumerGroupHeartbeatResponse>(sent, 1));
  }
  /// The assigned partitions of all topics.
  [[nodiscard]] Indexes partitions() const {
    Indexes indexes;
    for (const auto& topic : told) {
      for (const PartitionIndex index : topic.partitions) indexes.insert(index.value());
    }
    return indexes;
  }

  std::string id;
  std::int32_t epoch = 0;
  std::int32_t interval_ms = 0;
  std::optional<std::string> instance;
  std::vector<std::string> topics{"orders"};
  std::optional<std::string> pattern;
  std::optional<std::string> assignor;
  std::vector<kafka::ConsumerGroupHeartbeatResponse::TopicPartitions> told;

 private:
  sim::BrokerHarness& broker_;
};

/// Computes a target at once after every change.
struct ConsumerFixture : Fixture {
  explicit ConsumerFixture(std::map<std::string, std::string> settings = {})
      : Fixture(2, with_defaults(std::move(settings))) {}

  static std::map<std::string, std::string> with_defaults(
      std::map<std::string, std::string> settings) {
    settings.try_emplace("group.consumer.assignment.interval.ms", "0");
    return settings;
  }

  kafka::ConsumerGroupDescribeResponse::DescribedGroup describe_consumers() {
    kafka::ConsumerGroupDescribeRequest request;
    request.group_ids = {kGroup};
    return broker.ask<kafka::ConsumerGroupDescribeResponse>(1, request).groups.at(0);
  }

  /// Empty when there is no group.
  std::string type() {
    const auto listed = broker.ask<kafka::ListGroupsResponse>(5, kafka::ListGroupsRequest()).groups;
    return listed.empty() ? "" : listed.at(0).group_type;
  }

  /// Another coordinator loads the group.
  void fail_over() {
    broker.restart(true);
    broker.settle();
  }

  void settle(const std::vector<Consumer*>& members) {
    for (int round = 0; round < 4; ++round) {
      for (Consumer* member : members) REQUIRE(member->heartbeat() == kafka::KafkaError::kNone);
    }
    REQUIRE(describe_consumers().group_state == "Stable");
  }
};

}  // namespace millrace::broker
