#include "broker/handlers/34_alter_replica_log_dirs.h"

#include "proto/kafka/messages/describe_log_dirs.h"
#include "tests/support/broker_harness/broker_harness.h"
#include "tests/support/catch.h"

namespace millrace::broker {
namespace {

using kafka::AlterReplicaLogDirsRequest;
using kafka::AlterReplicaLogDirsResponse;
using kafka::KafkaError;

TEST_CASE("alter replica log dirs: only the node's single log directory is accepted") {
  sim::BrokerHarness broker;
  broker.create_topic("orders");
  kafka::DescribeLogDirsRequest described;
  described.topics.reset();
  const std::string directory =
      broker.ask<kafka::DescribeLogDirsResponse>(4, described).results.at(0).log_dir;
  AlterReplicaLogDirsRequest request;
  request.dirs.push_back({directory, {{"orders", {PartitionIndex(0), PartitionIndex(1)}, {}}}, {}});
  request.dirs.push_back({"/elsewhere", {{"orders", {PartitionIndex(0)}, {}}}, {}});
  for (const std::int16_t version : {std::int16_t{1}, std::int16_t{2}}) {
    const auto response = broker.ask<AlterReplicaLogDirsResponse>(version, request);
    const auto& here = response.results.at(0).partitions;
    REQUIRE(here.at(0).error_code == KafkaError::kNone);
    REQUIRE(here.at(1).error_code == KafkaError::kUnknownTopicOrPartition);
    REQUIRE(response.results.at(1).partitions.at(0).error_code == KafkaError::kLogDirNotFound);
  }
}

}  // namespace
}  // namespace millrace::broker
