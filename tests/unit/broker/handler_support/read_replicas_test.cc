#include "broker/handler_support/read_replicas.h"

#include "broker/limits.h"
#include "tests/support/broker_harness/client_software.h"
#include "tests/support/broker_harness/replicas.h"
#include "tests/support/broker_harness/requests.h"
#include "tests/support/catch.h"

namespace millrace::broker {
namespace {

using kafka::FetchRequest;
using kafka::FetchResponse;
using kafka::KafkaError;
using sim::add_replicas;
using sim::BrokerHarness;
using sim::fetch_request;
using sim::FetchFrom;
using sim::produce;

void connect_as(BrokerHarness& broker, const std::string& software, const std::string& address) {
  sim::identify_as(broker, software, "4.4.0");
  broker.context(broker.connection_of(0)).client_host = address;
}

FetchResponse::PartitionData fetch_in(BrokerHarness& broker, TopicId id, const std::string& rack) {
  FetchRequest request = fetch_request({{.id = id}}, 13);
  request.rack_id = rack;
  request.max_wait_ms = 0;
  return broker.ask<FetchResponse>(13, request).responses.at(0).partitions.at(0);
}

TEST_CASE("fetch: the leader names the in-sync replica in the client's rack (KIP-392)") {
  BrokerHarness broker(
      {.settings = {{"replica.selector.class",
                     "org.apache.kafka.common.replica.RackAwareReplicaSelector"}}});
  const TopicId id = broker.create_topic("t");
  produce(broker, {.id = id}, {.records = 3});
  add_replicas(broker, NodeId(1));
  broker.disk().has_page_cache = false;
  const auto near = fetch_in(broker, id, "az-2");
  REQUIRE(broker.completed_cold_reads == 0);
  REQUIRE(near.error_code == KafkaError::kNone);
  REQUIRE(near.preferred_read_replica == NodeId(2));
  REQUIRE(near.records->empty());
  // 3 is not in sync, nobody is in az-9, and 1 is the leader's own.
  for (const std::string rack : {"az-3", "az-9", "az-1", ""}) {
    CAPTURE(rack);
    const auto here = fetch_in(broker, id, rack);
    REQUIRE(here.preferred_read_replica == kNoNode);
    REQUIRE_FALSE(here.records->empty());
  }
}

TEST_CASE("fetch: an in-sync follower answers clients that say where they are, and nobody else") {
  BrokerHarness broker;
  const TopicId id = broker.create_topic("t");
  produce(broker, {.id = id}, {.records = 3});
  add_replicas(broker, NodeId(2));
  const auto near = fetch_in(broker, id, "az-1");
  REQUIRE(near.error_code == KafkaError::kNone);
  REQUIRE(near.preferred_read_replica == kNoNode);
  REQUIRE_FALSE(near.records->empty());
  REQUIRE(fetch_in(broker, id, "").error_code == KafkaError::kNotLeaderOrFollower);
}

TEST_CASE("fetch: the subnet map redirects known clients, and client.rack wins") {
  const auto [software, address, rack, level, replica] =
      GENERATE(table<std::string, std::string, std::string, std::int16_t, int>(
          {{"apache-kafka-java", "10.2.0.1", "", 5, 2},
           {"apache-kafka-java", "10.2.0.1", "", 4, -1},
           {"apache-kafka-java", "10.2.0.1", "az-1", 5, -1},
           {"apache-kafka-java", "10.9.0.1", "az-2", 5, 2},
           {"apache-kafka-java", "10.9.0.1", "", 5, -1},
           {"apache-kafka-java", "10.2.0.1", "misspelt", 5, 2},
           {"aiokafka", "10.2.0.1", "", 5, -1}}));
  BrokerHarness broker(
      {.settings = {{"millrace.client.racks", "10.2.0.0/16=az-2,10.7.0.0/16=az-7"}},
       .older_version = level});
  const TopicId id = broker.create_topic("t");
  add_replicas(broker, NodeId(1));
  connect_as(broker, software, address);
  REQUIRE(fetch_in(broker, id, rack).preferred_read_replica == NodeId(replica));
  REQUIRE(broker.shard(0).node_condition().unknown_racks == std::vector<std::string>{"az-7"});
}

TEST_CASE("fetch: a follower leaves range errors to the leader if client.rack has not chosen it") {
  BrokerHarness broker({.settings = {{"millrace.client.racks", "10.1.0.0/16=az-1"}}});
  const TopicId id = broker.create_topic("t");
  produce(broker, {.id = id}, {.records = 3});
  add_replicas(broker, NodeId(2));
  connect_as(broker, "apache-kafka-java", "10.1.0.1");
  for (const auto& [offset, error] :
       {std::pair(0, KafkaError::kNone), {9, KafkaError::kNotLeaderOrFollower}}) {
    FetchRequest request = fetch_request({{.id = id, .offset = offset}}, 13);
    request.rack_id = "misspelt";
    request.topics[0].partitions[0].current_leader_epoch =
        broker.topic("t").partitions[0].leader_epoch;
    REQUIRE(broker.ask<FetchResponse>(13, request).responses.at(0).partitions.at(0).error_code ==
            error);
  }
}

TEST_CASE("fetch: a follower without the subnet map serves a redirected client") {
  BrokerHarness broker;
  const TopicId id = broker.create_topic("t");
  produce(broker, {.id = id}, {.records = 3});
  add_replicas(broker, NodeId(2));
  connect_as(broker, "apache-kafka-java", "10.1.0.1");
  const LeaderEpoch current = broker.topic("t").partitions[0].leader_epoch;
  const auto error_at = [&](std::int64_t offset, LeaderEpoch epoch) {
    FetchRequest request = fetch_request({{.id = id, .offset = offset}}, 13);
    request.topics[0].partitions[0].current_leader_epoch = epoch;
    return broker.ask<FetchResponse>(13, request).responses.at(0).partitions.at(0).error_code;
  };
  REQUIRE(error_at(0, current) == KafkaError::kNone);
  REQUIRE(error_at(0, kNoLeaderEpoch) == KafkaError::kNotLeaderOrFollower);
  REQUIRE(error_at(9, current) == KafkaError::kNotLeaderOrFollower);
  connect_as(broker, "kgo", "10.1.0.1");
  REQUIRE(error_at(0, current) == KafkaError::kNone);
  FetchRequest beyond = fetch_request({{.id = id, .offset = 9}}, 13);
  beyond.topics[0].partitions[0].current_leader_epoch = current;
  const RequestId sent = broker.send(broker.connection_of(0), 13, beyond);
  broker.settle();
  REQUIRE(broker.take_reply(sent).value().kind == Reply::Kind::kClose);
}

FetchRequest request_with_epoch(const FetchFrom& from, LeaderEpoch epoch, std::int16_t version) {
  FetchRequest request = fetch_request({from}, version);
  request.max_wait_ms = 500;
  request.min_bytes = 1;
  request.topics[0].partitions[0].current_leader_epoch = epoch;
  return request;
}

FetchResponse::PartitionData fetch_with_epoch(BrokerHarness& broker, const FetchFrom& from,
                                              LeaderEpoch epoch, std::int16_t version = 16) {
  const auto response =
      broker.ask<FetchResponse>(version, request_with_epoch(from, epoch, version));
  return response.responses.at(0).partitions.at(0);
}

TEST_CASE("fetch: a promoted follower keeps librdkafka with a hint that has no error") {
  const auto [software, address, version, error] =
      GENERATE(table<std::string, std::string, std::int16_t, KafkaError>(
          {{"librdkafka", "10.1.0.1", 16, KafkaError::kNone},
           {"librdkafka", "10.1.0.1", 15, KafkaError::kFencedLeaderEpoch},
           {"librdkafka", "10.9.0.1", 16, KafkaError::kFencedLeaderEpoch},
           {"apache-kafka-java", "10.1.0.1", 16, KafkaError::kFencedLeaderEpoch}}));
  BrokerHarness broker({.settings = {{"millrace.client.racks", "10.1.0.0/16=az-1"}}});
  const TopicId id = broker.create_topic("t");
  produce(broker, {.id = id}, {.records = 3});
  add_replicas(broker, NodeId(2));
  connect_as(broker, software, address);
  const LeaderEpoch old = broker.topic("t").partitions[0].leader_epoch;
  add_replicas(broker, NodeId(1));
  const auto first = fetch_with_epoch(broker, {.id = id}, old, version);
  REQUIRE(first.error_code == error);
  REQUIRE(first.current_leader.leader_id == NodeId(1));
  REQUIRE(first.current_leader.leader_epoch > old);
  REQUIRE(first.records->empty());
  if (error != KafkaError::kNone) return;

  const RequestId again =
      broker.send(broker.connection_of(0), version, request_with_epoch({.id = id}, old, version));
  broker.settle();
  REQUIRE_FALSE(broker.take_reply(again));
  broker.pass(kLeaderHintFetchDelay);
  const auto repeated =
      broker.response_to<FetchResponse>(again, version).responses.at(0).partitions.at(0);
  REQUIRE(repeated.error_code == KafkaError::kNone);
  REQUIRE(repeated.current_leader.leader_id == kNoNode);
  REQUIRE(repeated.records->empty());

  broker.pass(kLeaderHintTime);
  REQUIRE(fetch_with_epoch(broker, {.id = id}, old).error_code == KafkaError::kFencedLeaderEpoch);
}

TEST_CASE("fetch: a follower that rejects librdkafka also redirects it to the leader") {
  const auto [software, has_lease, replica] = GENERATE(table<std::string, bool, int>(
      {{"librdkafka", true, 2}, {"librdkafka", false, -1}, {"apache-kafka-java", true, -1}}));
  BrokerHarness broker;
  const TopicId id = broker.create_topic("t");
  add_replicas(broker, NodeId(2));
  connect_as(broker, software, "10.1.0.1");
  if (!has_lease) broker.shard(0).on_message(broker.now(), {Lease{broker.now().mono}});
  broker.pass(std::chrono::milliseconds(100));
  FetchRequest request =
      request_with_epoch({.id = id, .offset = 9}, broker.topic("t").partitions[0].leader_epoch, 16);
  request.max_wait_ms = 0;
  const auto data = broker.ask<FetchResponse>(16, request).responses.at(0).partitions.at(0);
  REQUIRE(data.error_code == KafkaError::kNotLeaderOrFollower);
  REQUIRE(data.preferred_read_replica == NodeId(replica));
}

TEST_CASE("fetch: the subnet map redirects only a librdkafka that can be kept by a hint") {
  const auto [version, max_wait_ms, replica] =
      GENERATE(table<std::int16_t, int, int>({{16, 500, 2}, {15, 500, -1}, {16, 0, -1}}));
  BrokerHarness broker({.settings = {{"millrace.client.racks", "10.2.0.0/16=az-2"}}});
  const TopicId id = broker.create_topic("t");
  produce(broker, {.id = id}, {.records = 3});
  add_replicas(broker, NodeId(1));
  connect_as(broker, "librdkafka", "10.2.0.1");
  FetchRequest request =
      request_with_epoch({.id = id}, broker.topic("t").partitions[0].leader_epoch, version);
  request.max_wait_ms = max_wait_ms;
  const auto data = broker.ask<FetchResponse>(version, request).responses.at(0).partitions.at(0);
  REQUIRE(data.preferred_read_replica == NodeId(replica));
  REQUIRE(data.records->empty() == (replica > 0));
}

}  // namespace
}  // namespace millrace::broker
