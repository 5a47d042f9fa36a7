#include "broker/handlers/10006_describe_node_health.h"

#include "health/node_health_codec.h"
#include "tests/support/catch.h"
#include "tests/unit/broker/guarded_node.h"

namespace millrace::broker {
namespace {

health::NodeHealth report_of(sim::BrokerHarness& broker, bool with_replicas,
                             std::size_t shard = 0) {
  kafka::DescribeNodeHealthRequest request;
  request.with_replicas = with_replicas;
  const auto response = broker.ask<kafka::DescribeNodeHealthResponse>(0, request, shard);
  REQUIRE(response.error_code == kafka::KafkaError::kNone);
  return health::decode_node_health(response.report.view()).value();
}

TEST_CASE("describe node health: the faulty replicas of all shards, if they are requested") {
  sim::BrokerHarness broker({.shards = 2});
  const TopicId topic = broker.create_topic("a", 10);
  REQUIRE(report_of(broker, true) == health::NodeHealth());
  for (int index = 0; index < 8; ++index) broker.lost.insert({topic, PartitionIndex(index)});
  broker.restart(false);
  const std::size_t shard = GENERATE(0U, 1U);
  std::set<TopicPartitionId> offline;
  for (const health::ReplicaReport& replica : report_of(broker, true, shard).faulty_replicas) {
    REQUIRE(replica.is_offline);
    REQUIRE(offline.insert(replica.id).second);
  }
  REQUIRE(offline == broker.lost);
  REQUIRE(report_of(broker, false, shard).faulty_replicas.empty());
}

TEST_CASE("describe node health: the report has only the topics that the client may describe") {
  ClientRules rules;
  sim::BrokerHarness broker({.authorizer = &rules, .older_version = 4});
  const TopicId open = broker.create_topic("open", 1, {{"compression.type", "zstd"}});
  const TopicId secret = broker.create_topic("secret", 1, {{"compression.type", "zstd"}});
  broker.lost = {{open, PartitionIndex(0)}, {secret, PartitionIndex(0)}};
  broker.restart(false);
  REQUIRE(report_of(broker, true).faulty_replicas.size() == 2);
  REQUIRE(report_of(broker, true).condition.topics_to_recompress.size() == 2);
  rules.rule = [](Operation, ResourceType, std::string_view name) { return name != "secret"; };
  const health::NodeHealth report = report_of(broker, true);
  REQUIRE(report.faulty_replicas.size() == 1);
  REQUIRE(report.faulty_replicas[0].id.topic_id == open);
  REQUIRE(report.condition.topics_to_recompress == std::vector<std::string>{"open"});
}

}  // namespace
}  // namespace millrace::broker
