#include "broker/handlers/45_alter_partition_reassignments.h"

#include "proto/kafka/messages/list_partition_reassignments.h"
#include "tests/support/broker_harness/broker_harness.h"
#include "tests/support/catch.h"

namespace millrace::broker {
namespace {

using kafka::AlterPartitionReassignmentsRequest;
using kafka::AlterPartitionReassignmentsResponse;
using kafka::KafkaError;
using sim::BrokerHarness;

using Replicas = std::optional<std::vector<NodeId>>;

}  // namespace

TEST_CASE("partition reassignments: each partition has its own result") {
  BrokerHarness broker;
  broker.create_topic("t", 2);
  AlterPartitionReassignmentsRequest request;
  request.topics.push_back({"t",
                            {{PartitionIndex(0), Replicas({NodeId(1)})},
                             {PartitionIndex(1), Replicas({NodeId(9)})},
                             {PartitionIndex(7), Replicas({NodeId(1)})},
                             {PartitionIndex(-1), Replicas()}}});
  request.topics.push_back({"nope", {{PartitionIndex(0), Replicas()}}});
  const auto response = broker.ask<AlterPartitionReassignmentsResponse>(1, request);
  REQUIRE(response.error_code == KafkaError::kNone);
  const auto& partitions = response.responses.at(0).partitions;
  REQUIRE(partitions.at(0).error_code == KafkaError::kNone);
  REQUIRE(partitions.at(1).error_code == KafkaError::kInvalidReplicaAssignment);
  REQUIRE(partitions.at(1).error_message == "there is no broker 9");
  REQUIRE(partitions.at(2).error_code == KafkaError::kUnknownTopicOrPartition);
  REQUIRE(partitions.at(3).error_code == KafkaError::kUnknownTopicOrPartition);
  REQUIRE(response.responses.at(1).partitions.at(0).error_code ==
          KafkaError::kUnknownTopicOrPartition);
}

TEST_CASE("partition reassignments: only partitions that are being reassigned are listed") {
  BrokerHarness broker;
  broker.create_topic("t", 2);
  auto state = broker.topic("t").partitions[1];
  state.replicas = {NodeId(1), NodeId(2), NodeId(3)};
  state.directories.resize(3);
  state.adding = 0b110;
  state.removing = 0b001;
  broker.commit({controller::PartitionRecord{{broker.topic("t").id, PartitionIndex(1)}, state}});
  kafka::ListPartitionReassignmentsRequest request;
  for (const bool named : {false, true}) {
    if (named) {
      auto& topics = request.topics.emplace();
      topics.push_back({"nope", {PartitionIndex(0)}});
      topics.push_back({"t", {PartitionIndex(0), PartitionIndex(1), PartitionIndex(9)}});
    }
    const auto response = broker.ask<kafka::ListPartitionReassignmentsResponse>(0, request);
    REQUIRE(response.topics.size() == 1);
    REQUIRE(response.topics[0].partitions.size() == 1);
    const auto& one = response.topics[0].partitions[0];
    REQUIRE(one.partition_index == PartitionIndex(1));
    REQUIRE(one.replicas == std::vector{NodeId(1), NodeId(2), NodeId(3)});
    REQUIRE(one.adding_replicas == std::vector{NodeId(2), NodeId(3)});
    REQUIRE(one.removing_replicas == std::vector{NodeId(1)});
  }
}

}  // namespace millrace::broker
