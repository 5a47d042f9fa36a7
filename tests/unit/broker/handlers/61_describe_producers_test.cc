#include "broker/handlers/61_describe_producers.h"

#include "tests/support/broker_harness/requests.h"
#include "tests/support/catch.h"

namespace millrace::broker {
namespace {

using kafka::DescribeProducersRequest;
using kafka::DescribeProducersResponse;
using kafka::KafkaError;
using sim::BrokerHarness;

TEST_CASE("describe producers: the leader returns the state of each producer") {
  BrokerHarness broker;
  const TopicId id = broker.create_topic("orders");
  sim::produce(broker, {.id = id}, {.records = 3, .producer = 7, .epoch = 2});
  sim::produce(broker, {.id = id}, {.timestamp = 5'000, .producer = 7, .epoch = 2, .sequence = 3});
  sim::produce(broker, {.id = id});  // not idempotent
  DescribeProducersRequest request;
  request.topics.push_back({"orders", {PartitionIndex(0), PartitionIndex(1)}, {}});
  const auto response = broker.ask<DescribeProducersResponse>(0, request);
  const auto& partitions = response.topics.at(0).partitions;
  REQUIRE(partitions.at(0).error_code == KafkaError::kNone);
  REQUIRE(partitions.at(0).active_producers.size() == 1);
  const auto& producer = partitions.at(0).active_producers.at(0);
  REQUIRE(producer.producer_id == ProducerId(7));
  REQUIRE(producer.producer_epoch == 2);
  REQUIRE(producer.last_sequence == 3);
  REQUIRE(producer.last_timestamp == 5'000);
  REQUIRE(producer.current_txn_start_offset == kNoOffset);
  REQUIRE(partitions.at(1).error_code == KafkaError::kUnknownTopicOrPartition);
}

TEST_CASE("describe producers: a follower answers too") {
  BrokerHarness broker;
  const TopicId id = broker.create_topic("orders");
  sim::produce(broker, {.id = id}, {.producer = 7, .epoch = 2});
  controller::Partition state = broker.topic("orders").partitions[0];
  state.leader = kNoNode;
  state.leader_epoch = LeaderEpoch(state.leader_epoch.value() + 1);
  broker.commit({controller::PartitionRecord{{id, PartitionIndex(0)}, state}});
  DescribeProducersRequest request;
  request.topics.push_back({"orders", {PartitionIndex(0)}, {}});
  const auto response = broker.ask<DescribeProducersResponse>(0, request);
  const auto& partition = response.topics.at(0).partitions.at(0);
  REQUIRE(partition.error_code == KafkaError::kNone);
  REQUIRE(partition.active_producers.size() == 1);
}

}  // namespace
}  // namespace millrace::broker
