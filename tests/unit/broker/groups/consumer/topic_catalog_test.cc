#include "broker/limits.h"
#include "tests/unit/broker/groups/consumer/consumer_fixture.h"
#include "tests/unit/broker/guarded_node.h"

namespace millrace::broker {
namespace {

using std::chrono::seconds;

TEST_CASE("patterns: match whole names, also of topics that come later, and survive a failover") {
  ConsumerFixture f;
  f.broker.create_topic("orders-old", 5);
  Consumer a(f.broker, "a");
  a.topics = {};
  a.pattern = "orders|new-.*";
  REQUIRE(a.heartbeat() == KafkaError::kNone);
  REQUIRE(a.partitions() == Indexes{0, 1});
  const std::int32_t epoch = a.epoch;
  f.fail_over();
  f.settle({&a});
  REQUIRE(a.epoch == epoch);
  f.broker.create_topic("new-1", 3);
  f.broker.pass(seconds(5));
  f.settle({&a});
  REQUIRE(a.told.size() == 2);
  a.pattern = "";
  f.settle({&a});
  REQUIRE(a.told.empty());
}

TEST_CASE("patterns: a costly one is matched over several ticks") {
  ConsumerFixture f;
  for (int i = 0; i < 5; ++i) f.broker.create_topic(std::string(240, 'x') + std::to_string(i), 1);
  Consumer a(f.broker, "a");
  a.topics = {};
  a.pattern = "[xy]{1,1000}[xz]{0,1000}[0-9]";
  REQUIRE(a.heartbeat() == KafkaError::kNone);
  REQUIRE(a.told.empty());
  REQUIRE(a.interval_ms == kEarlyHeartbeatInterval.count());
  f.broker.pass(seconds(1));
  f.settle({&a});
  REQUIRE(a.told.size() == 5);
}

TEST_CASE("patterns: matches that exceed the group's size stop joins, but not existing members") {
  ConsumerFixture f;
  Consumer reader(f.broker, "reader");
  reader.pattern = "orders|x.*";
  f.settle({&reader});
  Consumer large(f.broker, "large");
  large.topics.clear();
  constexpr std::size_t kStoredNameBytes = 32 << 10;
  for (std::size_t i = 0; i < kConsumerGroupBytesMax / kStoredNameBytes; ++i)
    large.topics.push_back(std::to_string(1'000 + i) +
                           std::string(kStoredNameBytes - (i == 0 ? 1'000 : 8), 'y'));
  REQUIRE(large.heartbeat() == KafkaError::kNone);
  for (int i = 0; i < 5; ++i) f.broker.create_topic(std::string(240, 'x') + std::to_string(i), 1);
  f.broker.pass(seconds(5));
  for (int i = 0; i < 2; ++i) REQUIRE(reader.heartbeat() == KafkaError::kNone);
  REQUIRE(reader.told.size() == 1);
  Consumer late(f.broker, "late");
  late.pattern = reader.pattern;
  REQUIRE(late.ask(late.request()).error_message->find("topics of this pattern") !=
          std::string::npos);
}

TEST_CASE("patterns: a group has a limited number of subscriptions with a pattern") {
  ConsumerFixture f(
      std::map<std::string, std::string>{{"group.consumer.assignment.interval.ms", "1000"}});
  for (std::size_t i = 0; i <= kPatternSubscriptionsMax; ++i) {
    Consumer member(f.broker, std::to_string(i));
    member.pattern = ".*";
    member.topics = {member.id};
    REQUIRE(member.heartbeat() ==
            (i < kPatternSubscriptionsMax ? KafkaError::kNone : KafkaError::kGroupMaxSizeReached));
  }
}

TEST_CASE(
    "patterns, subscriptions and descriptions leave out topics that the client may not describe") {
  ClientRules rules;
  sim::BrokerHarness broker({.settings = {{"group.consumer.assignment.interval.ms", "0"},
                                          {"group.consumer.regex.refresh.interval.ms", "1000"}},
                             .authorizer = &rules});
  broker.create_topic("secret", 2);
  broker.create_topic("second", 1);
  kafka::FindCoordinatorRequest find;
  find.key = kGroup;
  broker.ask<kafka::FindCoordinatorResponse>(3, find);
  Consumer a(broker, "a");
  a.pattern = "sec.*";
  REQUIRE(a.heartbeat() == KafkaError::kNone);
  REQUIRE(a.told.size() == 2);
  rules.rule = [](Operation, ResourceType, std::string_view name) { return name != "secret"; };
  kafka::ConsumerGroupDescribeRequest describe;
  describe.group_ids = {kGroup};
  const auto hidden = broker.ask<kafka::ConsumerGroupDescribeResponse>(1, describe).groups.at(0);
  REQUIRE(hidden.error_code == KafkaError::kTopicAuthorizationFailed);
  REQUIRE(hidden.members.empty());
  kafka::DescribeGroupsRequest as_classic;
  as_classic.groups = {kGroup};
  const SharedBytes assignment = broker.ask<kafka::DescribeGroupsResponse>(5, as_classic)
                                     .groups.at(0)
                                     .members.at(0)
                                     .member_assignment;
  REQUIRE(as_text(assignment.view()).find("second") != std::string_view::npos);
  REQUIRE(as_text(assignment.view()).find("secret") == std::string_view::npos);
  broker.pass(seconds(2));
  REQUIRE(a.heartbeat() == KafkaError::kNone);
  REQUIRE(a.partitions() == Indexes{0});
  a.topics = {"secret"};
  REQUIRE(a.heartbeat() == KafkaError::kTopicAuthorizationFailed);
}

}  // namespace
}  // namespace millrace::broker
