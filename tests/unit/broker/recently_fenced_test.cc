#include "broker/recently_fenced.h"

#include "proto/kafka/messages/list_groups.h"
#include "proto/kafka/messages/metadata.h"
#include "tests/support/broker_harness/broker_harness.h"
#include "tests/support/broker_harness/client_software.h"
#include "tests/support/catch.h"

namespace millrace::broker {
namespace {

/// A cluster whose node 2 has been fenced, and whose node 3 has never served.
struct WithFencedBroker {
  WithFencedBroker(const char* software, const char* version) {
    broker.register_other_broker(NodeId(2));
    broker.register_other_broker(NodeId(3));
    unfence_and_fence();
    identify_as(broker, software, version);
    named.allow_auto_topic_creation = false;
    named.topics.emplace().emplace_back().name = "t";
  }

  void unfence_and_fence() {
    for (const bool is_fenced : {false, true}) {
      broker.commit({controller::BrokerFenceRecord{NodeId(2), is_fenced}});
      broker.settle();
    }
  }

  std::size_t listed(const kafka::MetadataRequest& request) {
    return broker.ask<kafka::MetadataResponse>(12, request).brokers.size();
  }

  sim::BrokerHarness broker;
  kafka::MetadataRequest named;
};

TEST_CASE("recently fenced: only clients that would hang still get the broker") {
  const auto [software, version, expected] = GENERATE(table<const char*, const char*, std::size_t>({
      {"librdkafka", "2.10.0", 2},
      {"confluent-kafka-python", "2.16.2-rdkafka-2.16.2", 2},
      {"confluent-kafka-javascript", "1.4.0", 2},
      {"node-rdkafka", "3.5.0", 2},
      {"librdkafka", "2.0.2", 1},
      {"apache-kafka-java", "4.3.1", 1},
      {"kgo", "1.22.4", 1},
  }));
  WithFencedBroker cluster(software, version);
  REQUIRE(cluster.listed(cluster.named) == expected);
}

TEST_CASE("recently fenced: a connection gets the broker for a while, and never again") {
  WithFencedBroker cluster("librdkafka", "2.16.0");
  cluster.broker.pause(std::chrono::minutes(15) - std::chrono::seconds(1));
  REQUIRE(cluster.listed(cluster.named) == 2);
  kafka::MetadataRequest other = cluster.named;
  SECTION("the time ends") {
    cluster.broker.pause(std::chrono::seconds(1));
  }
  SECTION("the client lists groups") {
    cluster.broker.ask<kafka::ListGroupsResponse>(4, kafka::ListGroupsRequest());
  }
  SECTION("the client requests no topic") {
    other.topics.emplace();
    REQUIRE(cluster.listed(other) == 1);
  }
  SECTION("the client requests all topics") {
    other.topics.reset();
    REQUIRE(cluster.listed(other) == 1);
  }
  SECTION("the client names an internal topic, and is no producer") {
    other.topics->emplace_back().name = "__consumer_offsets";
    other.allow_auto_topic_creation = true;
    REQUIRE(cluster.listed(other) == 2);
    other.allow_auto_topic_creation = false;
    REQUIRE(cluster.listed(other) == 1);
  }
  REQUIRE(cluster.listed(cluster.named) == 1);
}

TEST_CASE("recently fenced: an admin request does not hide a broker that is fenced later") {
  WithFencedBroker cluster("librdkafka", "2.16.0");
  kafka::MetadataRequest all;
  all.topics.reset();
  REQUIRE(cluster.listed(all) == 1);
  cluster.broker.pause(std::chrono::seconds(1));
  cluster.unfence_and_fence();
  REQUIRE(cluster.listed(cluster.named) == 2);
}

}  // namespace
}  // namespace millrace::broker
