#include <algorithm>

#include "broker/handler_support/repeat_limit.h"
#include "broker/limits.h"
#include "proto/kafka/messages/describe_configs.h"
#include "proto/kafka/messages/describe_producers.h"
#include "proto/kafka/messages/join_group.h"
#include "proto/kafka/messages/metadata.h"
#include "proto/kafka/records/batch_builder.h"
#include "tests/unit/broker/groups/group_fixture.h"

namespace millrace::broker {
namespace {

using kafka::KafkaError;

constexpr std::size_t kManyRepeats = 100;

template <class Rows>
int rows_without_error(const Rows& rows) {
  return static_cast<int>(
      std::ranges::count(rows, KafkaError::kNone, [](const auto& row) { return row.error_code; }));
}

SharedBytes batch_of_zeros(std::optional<ByteView> key) {
  kafka::BatchBuilder builder({.compression = kafka::Compression::kGzip});
  builder.add(TimestampMs(1), key, std::vector<std::uint8_t>(1 << 20));
  return builder.build();
}

TEST_CASE("request limits: a repeated name is described only a few times") {
  Fixture node;
  kafka::MetadataRequest metadata;
  metadata.topics.emplace(kManyRepeats);
  for (auto& topic : *metadata.topics) topic.name = "orders";
  REQUIRE(node.broker.ask<kafka::MetadataResponse>(12, metadata).topics.size() == 1);

  kafka::DescribeConfigsRequest configs;
  configs.resources.assign(kManyRepeats, {.resource_type = 2, .resource_name = "orders"});
  REQUIRE(rows_without_error(node.broker.ask<kafka::DescribeConfigsResponse>(4, configs).results) ==
          kRepeatsInRequestMax);

  kafka::DescribeProducersRequest producers;
  producers.topics = {{.name = "orders", .partition_indexes = {kManyRepeats, PartitionIndex(1)}}};
  REQUIRE(rows_without_error(node.broker.ask<kafka::DescribeProducersResponse>(0, producers)
                                 .topics.at(0)
                                 .partitions) == kRepeatsInRequestMax);

  REQUIRE(node.commit(5) == KafkaError::kNone);
  kafka::OffsetFetchRequest offsets;
  offsets.groups.resize(kManyRepeats);
  for (auto& group : offsets.groups) {
    group.group_id = kGroup;
    group.topics = {{{.name = "orders", .partition_indexes = {kManyRepeats, PartitionIndex(1)}}}};
  }
  const auto groups = node.broker.ask<kafka::OffsetFetchResponse>(9, offsets).groups;
  REQUIRE(rows_without_error(groups) == kRepeatsInRequestMax);
  int described = 0;
  for (const auto& topic : groups.at(0).topics) described += rows_without_error(topic.partitions);
  REQUIRE(described == kRepeatsInRequestMax);
}

TEST_CASE("request limits: the counters of a deleted topic are kept only as a sum") {
  sim::BrokerHarness broker;
  const TopicId id = broker.create_topic("t");
  sim::produce(broker, {.id = id}, {.records = 3});
  broker.commit({controller::RemoveTopicRecord{id}});
  broker.settle();
  const auto& topics = broker.shard(0).counters().topics;
  REQUIRE(topics.size() == 1);
  REQUIRE(topics.at("").messages_in == 3);
}

TEST_CASE("request limits: DescribeConfigs describes a limited number of groups") {
  sim::BrokerHarness broker;
  kafka::DescribeConfigsRequest request;
  for (std::size_t i = 0; i <= kDescribedGroupConfigsMax; ++i)
    request.resources.push_back({.resource_type = 32,
                                 .resource_name = std::to_string(i),
                                 .configuration_keys = {{"none"}}});
  const auto results = broker.ask<kafka::DescribeConfigsResponse>(4, request).results;
  REQUIRE(results.at(kDescribedGroupConfigsMax - 1).error_code == KafkaError::kNone);
  REQUIRE(results.back().error_code == KafkaError::kInvalidRequest);
}

TEST_CASE("request limits: a long name above many partitions closes the connection") {
  sim::BrokerHarness broker;
  kafka::OffsetFetchRequest request;
  request.group_id = "g";
  request.topics = {
      {{.name = std::string(32'000, 't'), .partition_indexes = {2'000, PartitionIndex(0)}}}};
  const auto reply = broker.take_reply(broker.send(broker.connect(), 5, request));
  REQUIRE(reply.value().kind == Reply::Kind::kClose);
  REQUIRE(reply->reason.ends_with(
      "2000 elements under a name of 32000 bytes are too many for one request"));
}

TEST_CASE("request limits: a group takes no more subscriptions than it can store") {
  Fixture node;
  const auto join = [&](std::size_t subscription_bytes, std::size_t protocols = 1) {
    kafka::JoinGroupRequest request;
    request.group_id = kGroup;
    request.session_timeout_ms = request.rebalance_timeout_ms = 30'000;
    request.protocol_type = "consumer";
    request.protocols.assign(
        protocols, {"range", SharedBytes::own(std::vector<std::uint8_t>(subscription_bytes)), {}});
    const RequestId sent = node.broker.send(node.broker.connect(), 3, request);
    node.broker.settle();
    const auto reply = node.broker.take_reply(sent);
    return reply ? node.broker.decode<kafka::JoinGroupResponse>(*reply, 3).error_code
                 : KafkaError::kNone;
  };
  REQUIRE(join(kCoordinatorBatchBytesMax + 1) == KafkaError::kInvalidRequest);
  REQUIRE(join(kCoordinatorBatchBytesMax / 2 + 1) == KafkaError::kNone);
  REQUIRE(join(kCoordinatorBatchBytesMax / 2) == KafkaError::kGroupMaxSizeReached);
  // Each of these members offers 30 MB, of which the group's record would hold 30 KB.
  REQUIRE(join(30'000, 1'000) == KafkaError::kNone);
  REQUIRE(join(30'000, 1'000) == KafkaError::kNone);
  REQUIRE(join(30'000, 1'000) == KafkaError::kGroupMaxSizeReached);
}

TEST_CASE("request limits: a request that repeats many names gets a limited number of repeats") {
  RepeatLimit<int> limit;
  int admitted = 0;
  for (int name = 0; name < 5'000; ++name) {
    REQUIRE(limit.admits(name));
    admitted += limit.admits(name) ? 1 : 0;
  }
  REQUIRE(admitted == kRepeatedDescriptionsMax);
}

TEST_CASE("request limits: a batch that expands far holds up only its own connection") {
  sim::BrokerHarness broker;
  const TopicId id = broker.create_topic("t", 1, {{"cleanup.policy", "compact"}});
  const auto send = [&](ConnectionId connection, SharedBytes batch) {
    return broker.send(connection, 13, sim::produce_request({.id = id}, 13, std::move(batch)));
  };
  const auto result = [&](RequestId sent) {
    return broker.response_to<kafka::ProduceResponse>(sent, 13)
        .responses.at(0)
        .partition_responses.at(0);
  };
  kafka::BatchBuilder builder;
  builder.add(TimestampMs(1), as_bytes("key"), std::nullopt);
  const SharedBytes small = builder.build();

  broker.record_checks_run = false;
  const ConnectionId slow = broker.connect();
  const RequestId large = send(slow, batch_of_zeros(as_bytes("key")));
  const RequestId keyless = send(slow, batch_of_zeros(std::nullopt));
  const RequestId behind = send(slow, small);
  const RequestId other = send(broker.connect(), small);
  broker.settle();
  REQUIRE(result(other).base_offset == Offset(0));
  REQUIRE_FALSE(broker.take_reply(behind));

  broker.record_checks_run = true;
  broker.settle();
  REQUIRE(result(large).base_offset == Offset(1));
  const auto refused = result(keyless);
  REQUIRE(refused.error_code == KafkaError::kInvalidRecord);
  REQUIRE(refused.record_errors.size() == 1);
  REQUIRE(result(behind).base_offset == Offset(2));
}

}  // namespace
}  // namespace millrace::broker
