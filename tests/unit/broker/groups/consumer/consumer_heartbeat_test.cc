#include <functional>

#include "broker/groups/group_config.h"
#include "broker/handler_support/pending_describe_groups.h"
#include "broker/limits.h"
#include "controller/metadata/codec.h"
#include "controller/metadata/group_settings.h"
#include "proto/kafka/messages/describe_configs.h"
#include "proto/kafka/messages/incremental_alter_configs.h"
#include "tests/support/broker_harness/client_software.h"
#include "tests/unit/broker/groups/consumer/consumer_fixture.h"

namespace millrace::broker {
namespace {

using kafka::KafkaError;
using std::chrono::milliseconds;
using std::chrono::seconds;

TEST_CASE("consumer group: a partition moves only after its member has revoked it") {
  ConsumerFixture f;
  Consumer a(f.broker, "a");
  Consumer b(f.broker, "b");
  REQUIRE(a.heartbeat() == KafkaError::kNone);
  REQUIRE(a.partitions() == Indexes{0, 1});
  REQUIRE(a.interval_ms == 5'000);
  REQUIRE(b.heartbeat() == KafkaError::kNone);
  REQUIRE(b.partitions().empty());
  REQUIRE(b.interval_ms == kEarlyHeartbeatInterval.count());
  REQUIRE(a.heartbeat() == KafkaError::kNone);
  REQUIRE(a.partitions() == Indexes{0});
  REQUIRE(a.epoch == 1);
  const auto described = f.describe_consumers();
  REQUIRE(described.group_state == "Reconciling");
  REQUIRE(described.members.at(0).revoking.at(0).partitions == std::vector{PartitionIndex(1)});
  if (GENERATE(false, true)) f.fail_over();
  REQUIRE(b.heartbeat() == KafkaError::kNone);
  REQUIRE(b.partitions().empty());
  REQUIRE(f.commit(5, a.epoch, "a") == KafkaError::kNone);
  REQUIRE(a.heartbeat() == KafkaError::kNone);
  REQUIRE(b.heartbeat() == KafkaError::kNone);
  REQUIRE(b.partitions() == Indexes{1});
  REQUIRE(a.epoch == 2);
  REQUIRE(f.describe().group_state == "Stable");
  REQUIRE(f.commit(6, 1, "a") == KafkaError::kStaleMemberEpoch);
  REQUIRE(f.commit(6, 1, "b") == KafkaError::kStaleMemberEpoch);
  REQUIRE(f.committed() == Offset(5));
}

TEST_CASE("consumer group: a commit with an older epoch is accepted for an unmoved partition") {
  ConsumerFixture f;
  Consumer a(f.broker, "a");
  Consumer other(f.broker, "other");
  other.topics = {"missing"};
  f.settle({&a, &other});
  REQUIRE(a.epoch == 2);
  f.fail_over();
  REQUIRE(f.commit(1, 1, "a") == KafkaError::kNone);
  REQUIRE(f.commit(2, 3, "a") == KafkaError::kStaleMemberEpoch);
  REQUIRE(f.commit(2, 2, "nobody") == KafkaError::kUnknownMemberId);
  REQUIRE(f.commit(2) == KafkaError::kUnknownMemberId);
  kafka::OffsetFetchRequest fetch;
  fetch.groups = {{kGroup, "a", 1, std::nullopt, {}}};
  REQUIRE(f.broker.ask<kafka::OffsetFetchResponse>(9, fetch).groups.at(0).error_code ==
          KafkaError::kStaleMemberEpoch);
  REQUIRE(f.delete_offset("orders") == KafkaError::kGroupSubscribedToTopic);
  REQUIRE(f.committed() == Offset(1));
}

TEST_CASE("consumer group: lost responses do not fence a member, other epochs do") {
  ConsumerFixture f;
  Consumer a(f.broker, "a");
  f.settle({&a});
  for (const char* id : {"x", "y"}) {
    Consumer other(f.broker, id);
    other.topics = {};
    REQUIRE(other.heartbeat() == KafkaError::kNone);
    REQUIRE(a.ask(a.request()).member_epoch == other.epoch);
  }
  const auto held_up = a.request();
  REQUIRE(a.heartbeat() == KafkaError::kNone);
  REQUIRE(a.epoch == 3);
  REQUIRE(a.heartbeat() == KafkaError::kNone);
  REQUIRE(a.ask(held_up).error_code == KafkaError::kFencedMemberEpoch);
  a.epoch = GENERATE(2, 4);
  REQUIRE(a.heartbeat() == KafkaError::kFencedMemberEpoch);
  a.epoch = 0;
  a.told.clear();
  REQUIRE(a.heartbeat() == KafkaError::kNone);
  REQUIRE(a.partitions() == Indexes{0, 1});
}

TEST_CASE("consumer group: a heartbeat without changes is answered without an assignment") {
  ConsumerFixture f;
  Consumer a(f.broker, "a");
  f.settle({&a});
  f.broker.rounds_run = false;
  const auto response = a.ask(a.partial_request());
  REQUIRE(response.member_epoch == a.epoch);
  REQUIRE_FALSE(response.assignment);
}

TEST_CASE("consumer group: an assignment is repeated until the member acknowledges it") {
  ConsumerFixture f;
  Consumer a(f.broker, "a");
  Consumer b(f.broker, "b");
  f.settle({&a});
  REQUIRE(b.heartbeat() == KafkaError::kNone);
  const bool fails_over = GENERATE(false, true);
  const auto lose_response_and_retry = [&](Consumer& member) {
    const auto lost = member.ask(member.partial_request());
    REQUIRE(lost.assignment);
    REQUIRE(lost.member_epoch == member.epoch);
    if (fails_over) f.fail_over();
    REQUIRE(member.take(member.ask(member.partial_request())) == KafkaError::kNone);
  };
  lose_response_and_retry(a);
  REQUIRE(a.partitions() == Indexes{0});
  REQUIRE(a.heartbeat() == KafkaError::kNone);
  lose_response_and_retry(b);
  REQUIRE(b.partitions() == Indexes{1});
  auto acknowledgement = b.partial_request();
  acknowledgement.topic_partitions = b.request().topic_partitions;
  REQUIRE_FALSE(b.ask(acknowledgement).assignment);
  REQUIRE_FALSE(b.ask(b.partial_request()).assignment);
}

TEST_CASE("consumer group: a member receives a partition before it has to revoke it") {
  ConsumerFixture f;
  Consumer a(f.broker, "a");
  Consumer b(f.broker, "b");
  f.settle({&a, &b});
  REQUIRE(b.leave() == KafkaError::kNone);
  REQUIRE(a.ask(a.partial_request()).assignment);  // the response is lost
  Consumer c(f.broker, "c");
  REQUIRE(c.heartbeat() == KafkaError::kNone);
  const auto partitions_after_partial_heartbeat = [&] {
    REQUIRE(a.take(a.ask(a.partial_request())) == KafkaError::kNone);
    return a.partitions();
  };
  REQUIRE(partitions_after_partial_heartbeat() == Indexes{0, 1});
  REQUIRE(partitions_after_partial_heartbeat() == Indexes{0, 1});
  SECTION("the member acknowledges the partition") {
    REQUIRE(a.heartbeat() == KafkaError::kNone);
    REQUIRE(a.partitions() == Indexes{0});
  }
  SECTION("the coordinator waits for at most a session timeout") {
    f.broker.pass(seconds(30));
    REQUIRE(c.heartbeat() == KafkaError::kNone);
    REQUIRE(partitions_after_partial_heartbeat() == Indexes{0, 1});
    f.broker.pass(seconds(16));
    REQUIRE(partitions_after_partial_heartbeat() == Indexes{0});
  }
}

TEST_CASE("consumer group: a new coordinator gets the report of a member that does not revoke") {
  ConsumerFixture f;
  Consumer a(f.broker, "a");
  Consumer b(f.broker, "b");
  f.settle({&a, &b});
  const Indexes owned = a.partitions();
  REQUIRE(b.leave() == KafkaError::kNone);
  a.epoch = a.ask(a.partial_request()).member_epoch;  // the member misses its second partition
  f.fail_over();
  Consumer c(f.broker, "c");
  REQUIRE(c.heartbeat() == KafkaError::kNone);
  REQUIRE(a.take(a.ask(a.partial_request())) == KafkaError::kNone);
  REQUIRE(a.partitions() == owned);  // so the client sees no reason to report
  REQUIRE(a.ask(a.partial_request()).error_code == KafkaError::kNotCoordinator);
  SECTION("clients send all fields after that error") {
    f.settle({&a, &c});
    REQUIRE(a.partitions() == owned);
    REQUIRE(c.partitions().size() == 1);
  }
  SECTION("a client that does not keeps its session") {
    REQUIRE(a.ask(a.partial_request()).error_code == KafkaError::kNone);
    REQUIRE(a.ask(a.partial_request()).error_code == KafkaError::kNotCoordinator);
  }
}

TEST_CASE("consumer group: a partial heartbeat with the previous epoch does not fence a member") {
  ConsumerFixture f;
  Consumer a(f.broker, "a");
  Consumer other(f.broker, "other");
  other.topics = {};
  f.settle({&a});
  REQUIRE(other.heartbeat() == KafkaError::kNone);
  const auto repeated = a.partial_request();
  REQUIRE(a.ask(repeated).member_epoch == 2);
  REQUIRE(a.take(a.ask(repeated)) == KafkaError::kNone);
  REQUIRE(a.epoch == 2);
  REQUIRE(a.partitions() == Indexes{0, 1});
  REQUIRE(other.leave() == KafkaError::kNone);
  REQUIRE(a.ask(repeated).member_epoch == 2);  // a delayed copy must not outdate epoch 2
  REQUIRE(a.heartbeat() == KafkaError::kNone);
  REQUIRE(a.ask(repeated).error_code == KafkaError::kFencedMemberEpoch);
}

TEST_CASE("consumer group: a bad heartbeat gets its error and creates no group") {
  using Request = kafka::ConsumerGroupHeartbeatRequest;
  struct Row {
    KafkaError error;
    std::function<void(Request&)> spoil;
  };
  constexpr KafkaError kInvalid = KafkaError::kInvalidRequest;
  const std::vector<Row> rows{
      {kInvalid, [](Request& r) { r.group_id = ""; }},
      {kInvalid, [](Request& r) { r.member_id = ""; }},
      {kInvalid, [](Request& r) { r.member_id = "\xFF"; }},
      {kInvalid, [](Request& r) { r.instance_id = ""; }},
      {kInvalid, [](Request& r) { r.member_epoch = -2; }},
      {kInvalid, [](Request& r) { r.member_epoch = -3; }},
      {kInvalid, [](Request& r) { r.rebalance_timeout_ms = -1; }},
      {kInvalid, [](Request& r) { r.subscribed_topic_names.reset(); }},
      {kInvalid,
       [](Request& r) { r.subscribed_topic_names->resize(kSubscribedTopicsMax + 1, "topic"); }},
      {kInvalid, [](Request& r) { r.topic_partitions.reset(); }},
      {kInvalid, [](Request& r) { r.topic_partitions = {{TopicId(), {PartitionIndex(0)}, {}}}; }},
      {kInvalid,
       [](Request& r) {
         r.member_epoch = 1;
         r.topic_partitions = {
             {TopicId(), std::vector<PartitionIndex>(kOwnedPartitionsMax + 1), {}}};
       }},
      {KafkaError::kUnknownMemberId, [](Request& r) { r.member_epoch = 1; }},
      {KafkaError::kUnknownMemberId, [](Request& r) { r.member_epoch = -1; }},
      {KafkaError::kUnsupportedAssignor, [](Request& r) { r.server_assignor = "sticky"; }},
      {KafkaError::kInvalidRegularExpression,
       [](Request& r) { r.subscribed_topic_regex = "(?=a)"; }},
      {KafkaError::kInvalidRegularExpression,
       [](Request& r) { r.subscribed_topic_regex = "(.{1000}){1000}"; }},
      {KafkaError::kInvalidRegularExpression,
       [](Request& r) { r.subscribed_topic_regex = std::string(kPatternBytesMax + 1, 'a'); }},
      {KafkaError::kInvalidRegularExpression,
       [](Request& r) { r.subscribed_topic_regex = R"([\pL\pL\PL\pL\p{L}])"; }},
      {KafkaError::kGroupMaxSizeReached, [](Request& r) {
         for (std::size_t bytes = 0; bytes <= kConsumerGroupBytesMax; bytes += 30'000)
           r.subscribed_topic_names->push_back(std::to_string(bytes) + std::string(30'000, 'x'));
       }}};
  ConsumerFixture f;
  Consumer a(f.broker, "a");
  for (const Row& row : rows) {
    INFO(&row - rows.data());
    auto request = a.request();
    row.spoil(request);
    const auto response = a.ask(request);
    REQUIRE(response.error_code == row.error);
    REQUIRE(response.error_message);
    REQUIRE(f.type().empty());
  }
}

TEST_CASE("consumer group: one request describes it a limited number of times") {
  ConsumerFixture f;
  Consumer a(f.broker, "a");
  f.settle({&a});
  kafka::ConsumerGroupDescribeRequest request;
  request.group_ids.assign(kRepeatsInRequestMax + 1, kGroup);
  const auto groups = f.broker.ask<kafka::ConsumerGroupDescribeResponse>(1, request).groups;
  REQUIRE(groups.at(kRepeatsInRequestMax - 1).members.size() == 1);
  REQUIRE(groups.at(kRepeatsInRequestMax).error_code == KafkaError::kInvalidRequest);
}

TEST_CASE("consumer group: refused until group.version is raised") {
  sim::BrokerHarness broker({.older_version = controller::kConsumerGroupsVersion - 1});
  Consumer a(broker, "a");
  const auto response = a.ask(a.request());
  REQUIRE(response.error_code == KafkaError::kUnsupportedVersion);
  REQUIRE(response.error_message->find("feature raise group.version") != std::string::npos);
}

TEST_CASE("consumer group: a member that never revokes a partition is removed") {
  ConsumerFixture f;
  Consumer a(f.broker, "a");
  Consumer b(f.broker, "b");
  f.settle({&a});
  REQUIRE(b.heartbeat() == KafkaError::kNone);
  const auto stubborn = a.request();
  for (int second = 0; second < 19; ++second) {
    REQUIRE(a.ask(stubborn).error_code == KafkaError::kNone);
    f.broker.pass(seconds(1));
  }
  f.broker.pass(seconds(3));
  REQUIRE(a.ask(stubborn).error_code == KafkaError::kUnknownMemberId);
  f.settle({&b});
  REQUIRE(b.partitions() == Indexes{0, 1});
}

TEST_CASE(
    "consumer group: the others' heartbeats are timed for the end of a silent member's session") {
  ConsumerFixture f;
  Consumer a(f.broker, "a");
  Consumer silent(f.broker, "silent");
  f.settle({&a, &silent});
  milliseconds waited(2'000);
  f.broker.pass(waited);
  for (; a.heartbeat() == KafkaError::kNone && a.partitions().size() == 1;
       waited += milliseconds(a.interval_ms))
    f.broker.pass(milliseconds(a.interval_ms));
  REQUIRE(a.partitions().size() == 2);
  REQUIRE(waited > milliseconds(44'900));
  REQUIRE(waited < milliseconds(45'300));
}

TEST_CASE("consumer group: a target is computed once in the assignment interval") {
  ConsumerFixture f(
      {{"group.consumer.assignment.interval.ms", "1000"}, {"group.consumer.max.size", "2"}});
  Consumer a(f.broker, "a");
  Consumer b(f.broker, "b");
  f.settle({&a});
  REQUIRE(b.heartbeat() == KafkaError::kNone);
  REQUIRE(b.epoch == 1);
  REQUIRE(Consumer(f.broker, "c").heartbeat() == KafkaError::kGroupMaxSizeReached);
  REQUIRE(f.describe_consumers().group_state == "Assigning");
  a.topics = {};
  REQUIRE(a.heartbeat() == KafkaError::kNone);
  REQUIRE(a.partitions().empty());
  f.broker.pass(seconds(1));
  f.settle({&a, &b});
  REQUIRE(b.partitions() == Indexes{0, 1});
}

TEST_CASE("consumer group: a static member restarts without a rebalance") {
  ConsumerFixture f;
  Consumer old(f.broker, "a");
  Consumer stays(f.broker, "b");
  Consumer next(f.broker, "c");
  old.instance = next.instance = "second";
  stays.instance = "first";
  old.assignor = "range";
  next.assignor = "range";
  f.settle({&old, &stays});
  REQUIRE(old.partitions() == Indexes{1});
  REQUIRE(next.heartbeat() == KafkaError::kUnreleasedInstanceId);
  REQUIRE(old.leave(-2) == KafkaError::kNone);
  REQUIRE(old.heartbeat() == KafkaError::kFencedMemberEpoch);
  if (GENERATE(false, true)) f.fail_over();
  REQUIRE(next.heartbeat() == KafkaError::kNone);
  REQUIRE(next.partitions() == Indexes{1});
  REQUIRE(next.epoch == stays.epoch);
  REQUIRE(old.heartbeat() == KafkaError::kFencedInstanceId);
  f.fail_over();
  REQUIRE(f.describe_consumers().members.size() == 2);
  kafka::LeaveGroupRequest removal;
  removal.group_id = kGroup;
  removal.members = {{"", "second", std::nullopt, {}}};
  REQUIRE(f.broker.ask<kafka::LeaveGroupResponse>(5, removal).members.at(0).error_code ==
          KafkaError::kNone);
  f.settle({&stays});
  REQUIRE(stays.partitions() == Indexes{0, 1});
}

TEST_CASE("consumer group: a subscribed topic that is created later is assigned") {
  ConsumerFixture f;
  Consumer a(f.broker, "a");
  a.topics = {"later"};
  f.settle({&a});
  f.broker.create_topic("unrelated", 1);
  f.fail_over();
  f.settle({&a});
  REQUIRE(a.epoch == 1);
  f.broker.create_topic("later", 3);
  f.settle({&a});
  REQUIRE(a.partitions() == Indexes{0, 1, 2});
}

TEST_CASE("consumer group: a group's own settings override the node's") {
  ConsumerFixture f;
  const auto alter = [&](const std::string& group, const char* name, const char* value) {
    kafka::IncrementalAlterConfigsRequest request;
    request.resources = {{32, group, {{name, 0, value, {}}}, {}}};
    return f.broker.ask<kafka::IncrementalAlterConfigsResponse>(1, request)
        .responses.at(0)
        .error_code;
  };
  REQUIRE(alter(kGroup, "consumer.session.timeout.ms", "soon") == KafkaError::kInvalidConfig);
  REQUIRE(alter(kGroup, "retention.ms", "1") == KafkaError::kInvalidConfig);
  REQUIRE(alter("", "consumer.session.timeout.ms", "3000") == KafkaError::kInvalidRequest);
  REQUIRE(alter(kGroup, "consumer.session.timeout.ms", "3000") == KafkaError::kNone);
  kafka::DescribeConfigsRequest describe;
  describe.resources = {{32, kGroup, std::vector<std::string>{"consumer.session.timeout.ms"}, {}}};
  REQUIRE(
      f.broker.ask<kafka::DescribeConfigsResponse>(4, describe).results.at(0).configs.at(0).value ==
      "3000");
  Consumer a(f.broker, "a");
  f.settle({&a});
  REQUIRE(a.interval_ms == 1'500);
  f.broker.pass(seconds(4));
  REQUIRE(a.heartbeat() == KafkaError::kUnknownMemberId);
}

TEST_CASE("consumer group: the node bounds a group's own settings") {
  Fixture f(1, {{"group.consumer.min.session.timeout.ms", "10000"},
                {"group.consumer.max.session.timeout.ms", "60000"}});
  const auto alter = [&](const char* value) {
    kafka::IncrementalAlterConfigsRequest request;
    request.resources = {{32, kGroup, {{"consumer.session.timeout.ms", 0, value, {}}}, {}}};
    return f.broker.ask<kafka::IncrementalAlterConfigsResponse>(1, request)
        .responses.at(0)
        .error_code;
  };
  REQUIRE(alter("9999") == KafkaError::kInvalidConfig);
  REQUIRE(alter("60001") == KafkaError::kInvalidConfig);
  REQUIRE(alter("60000") == KafkaError::kNone);

  Settings settings;
  REQUIRE(settings.set("group.consumer.max.session.timeout.ms", "20000"));
  REQUIRE(
      GroupConfig::from(settings).times_of({{"consumer.session.timeout.ms", "60000"}}).session ==
      seconds(20));
}

TEST_CASE("consumer group: a pause of the coordinator does not end sessions") {
  ConsumerFixture f;
  Consumer a(f.broker, "a");
  f.settle({&a});
  f.broker.pause(seconds(100));
  f.broker.pass(seconds(1));
  REQUIRE(a.heartbeat() == KafkaError::kNone);
  f.broker.pause(seconds(100));
  f.broker.pass(seconds(46));
  REQUIRE(a.heartbeat() == KafkaError::kUnknownMemberId);
}

TEST_CASE("classic group: a pause of the coordinator does not end sessions") {
  Fixture f;
  Member member(f.broker);
  enter(f, member);
  f.broker.pause(seconds(100));
  f.broker.pass(seconds(1));
  REQUIRE(member.heartbeat() == KafkaError::kNone);
}

TEST_CASE("consumer group: librdkafka gets the usual heartbeat interval while it waits") {
  ConsumerFixture f;
  identify_as(f.broker, "confluent-kafka-python", "2.16.0");
  Consumer a(f.broker, "a");
  Consumer b(f.broker, "b");
  REQUIRE(a.heartbeat() == KafkaError::kNone);
  REQUIRE(b.heartbeat() == KafkaError::kNone);
  REQUIRE(b.partitions().empty());
  REQUIRE(b.interval_ms == 5'000);
}

TEST_CASE("consumer group: a limited number of groups have settings") {
  sim::BrokerHarness broker;
  kafka::IncrementalAlterConfigsRequest request;
  for (std::size_t i = 0; i <= controller::kGroupsWithSettingsMax; ++i)
    request.resources.push_back(
        {32, std::to_string(i), {{"consumer.session.timeout.ms", 0, "9", {}}}, {}});
  const auto response = broker.ask<kafka::IncrementalAlterConfigsResponse>(1, request);
  REQUIRE(response.responses.back().error_code == KafkaError::kPolicyViolation);
  REQUIRE(broker.image().group_configs().size() == controller::kGroupsWithSettingsMax);
}

TEST_CASE("consumer group: ten thousand members settle, and one more is refused") {
  ConsumerFixture f(
      std::map<std::string, std::string>{{"group.consumer.assignment.interval.ms", "1000"}});
  std::vector<Consumer> members;
  members.reserve(10'000);
  for (int i = 0; i < 10'000; ++i) members.emplace_back(f.broker, std::to_string(i));
  const auto connection = f.broker.connect();
  for (int round = 0; round < 3; ++round) {
    std::vector<RequestId> sent;
    sent.reserve(members.size());
    for (const Consumer& member : members)
      sent.push_back(f.broker.send(connection, 1, member.request()));
    f.broker.pass(seconds(1));
    for (std::size_t i = 0; i < members.size(); ++i)
      REQUIRE(members[i].take_answer(sent[i]) == KafkaError::kNone);
  }
  REQUIRE(Consumer(f.broker, "one more").heartbeat() == KafkaError::kGroupMaxSizeReached);
  f.fail_over();
  const auto described = f.describe_consumers();
  REQUIRE(described.members.size() == members.size());
  REQUIRE(described.group_epoch == 10'000);
  REQUIRE(described.assignment_epoch == 10'000);
}

}  // namespace
}  // namespace millrace::broker
