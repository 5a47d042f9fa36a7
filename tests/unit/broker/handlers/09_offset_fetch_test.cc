#include "tests/support/broker_harness/client_software.h"
#include "tests/support/catch.h"
#include "tests/unit/broker/groups/group_fixture.h"

/// docs/decisions/0062-a-coordinator-moves.md
namespace millrace::broker {
namespace {

using kafka::KafkaError;
using kafka::OffsetFetchRequest;
using kafka::OffsetFetchResponse;
using sim::BrokerHarness;

constexpr const char* kOtherGroup = "others";

OffsetFetchRequest request_of(std::initializer_list<const char*> group_ids) {
  OffsetFetchRequest request;
  for (const char* const id : group_ids) {
    auto& group = request.groups.emplace_back();
    group.group_id = id;
    group.topics = {{"orders", {}, {PartitionIndex(0), PartitionIndex(1)}, {}}};
  }
  return request;
}

template <class Response>
void require_marked(const Response& response, KafkaError error) {
  REQUIRE(response.error_code == error);
  REQUIRE(response.topics.size() == 1);
  REQUIRE(response.topics[0].name == "orders");
  REQUIRE(response.topics[0].partitions.size() == 2);
  for (const auto& partition : response.topics[0].partitions) {
    REQUIRE(partition.error_code == KafkaError::kUnstableOffsetCommit);
    REQUIRE(partition.committed_offset == Offset(-1000));
  }
}

TEST_CASE("offset fetch: only the group whose coordinator has moved is marked for a retry") {
  Fixture f;
  REQUIRE(f.commit(3) == KafkaError::kNone);
  elect_coordinator(f.broker, kOtherGroup, kNoNode);
  identify_as(f.broker, GENERATE("librdkafka", "millrace-consume"), "2.16.0");
  const auto response = f.broker.ask<OffsetFetchResponse>(9, request_of({kOtherGroup, kGroup}));
  require_marked(response.groups.at(0), KafkaError::kNotCoordinator);
  REQUIRE(response.groups.at(1).error_code == KafkaError::kNone);
  const auto& committed = response.groups.at(1).topics.at(0).partitions.at(1);
  REQUIRE(committed.error_code == KafkaError::kNone);
  REQUIRE(committed.committed_offset == Offset(3));
}

TEST_CASE("offset fetch: partitions are marked while the offsets topic does not exist") {
  BrokerHarness broker;
  identify_as(broker, "librdkafka", "2.16.0");
  require_marked(broker.ask<OffsetFetchResponse>(9, request_of({kGroup})).groups.at(0),
                 KafkaError::kCoordinatorNotAvailable);
}

TEST_CASE("offset fetch: partitions are marked while the coordinator loads") {
  Fixture f;
  // The new leader epoch has no high watermark until this commit is written.
  f.broker.writer_runs = false;
  f.send_commit(3);
  elect_coordinator(f.broker, kGroup, kNoNode);
  elect_coordinator(f.broker, kGroup, BrokerHarness::kNode);
  identify_as(f.broker, "librdkafka", "2.16.0");
  require_marked(f.broker.ask<OffsetFetchResponse>(9, request_of({kGroup})).groups.at(0),
                 KafkaError::kCoordinatorLoadInProgress);
}

TEST_CASE("offset fetch: partitions are marked for a retry from version 7 on") {
  Fixture f;
  elect_coordinator(f.broker, kGroup, kNoNode);
  identify_as(f.broker, "librdkafka", "2.0.2");
  OffsetFetchRequest request;
  request.group_id = kGroup;
  request.topics = {{"orders", {PartitionIndex(0), PartitionIndex(1)}, {}}};
  require_marked(f.broker.ask<OffsetFetchResponse>(7, request), KafkaError::kNotCoordinator);
  const auto older = f.broker.ask<OffsetFetchResponse>(6, request);
  REQUIRE(older.error_code == KafkaError::kNotCoordinator);
  REQUIRE(older.topics.empty());
}

TEST_CASE("offset fetch: other clients, requests and errors get only the group's error") {
  Fixture f;
  elect_coordinator(f.broker, kGroup, kNoNode);
  OffsetFetchRequest request = request_of({kGroup});
  const char* software = "librdkafka";
  KafkaError error = KafkaError::kNotCoordinator;
  SECTION("a Java client") {
    software = "apache-kafka-java";
  }
  SECTION("a request for all topics") {
    request.groups[0].topics.reset();
  }
  SECTION("an error that a retry does not resolve") {
    request.groups[0].group_id = "\xFF";
    error = KafkaError::kInvalidGroupId;
  }
  identify_as(f.broker, software, "2.16.0");
  const auto response = f.broker.ask<OffsetFetchResponse>(9, request);
  REQUIRE(response.groups.at(0).error_code == error);
  REQUIRE(response.groups.at(0).topics.empty());
}

}  // namespace
}  // namespace millrace::broker
