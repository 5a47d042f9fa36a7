// Clients that may do some things and not others.
#include "proto/kafka/messages/create_topics.h"
#include "proto/kafka/messages/delete_topics.h"
#include "proto/kafka/messages/describe_topic_partitions.h"
#include "proto/kafka/messages/init_producer_id.h"
#include "proto/kafka/messages/metadata.h"
#include "tests/unit/broker/guarded_node.h"

namespace millrace::broker {
namespace {

TEST_CASE("authorizer: reading is not writing, and one topic is not another") {
  GuardedNode node;
  node.broker.create_topic("u");
  node.rules.rule = [](Operation operation, ResourceType, std::string_view name) {
    return operation == Operation::kRead && name == "u";
  };
  REQUIRE(sim::fetch(node.broker, {.topic = "u"}, 12).error_code == KafkaError::kNone);
  REQUIRE(sim::fetch(node.broker, {.topic = "t"}, 12).error_code == kNoTopic);
  REQUIRE(sim::produce(node.broker, {.topic = "u"}, {}, 12).error_code == kNoTopic);
  REQUIRE(sim::list_offset(node.broker, "u", -1).error_code == kNoTopic);
}

TEST_CASE("authorizer: creating needs the right for the topic, or for the cluster") {
  const bool by_cluster = GENERATE(true, false);
  GuardedNode node;
  node.rules.rule = [&](Operation operation, ResourceType type, std::string_view) {
    return operation == Operation::kCreate &&
           type == (by_cluster ? ResourceType::kCluster : ResourceType::kTopic);
  };
  kafka::CreateTopicsRequest request;
  request.topics.emplace_back().name = "new";
  request.topics.back().num_partitions = 2;
  request.topics.back().replication_factor = 1;
  const auto result = node.broker.ask<kafka::CreateTopicsResponse>(7, request).topics.at(0);
  REQUIRE(result.error_code == KafkaError::kNone);
  REQUIRE(result.topic_id == node.broker.topic("new").id);
  // Describing the topic needs another permission.
  REQUIRE(result.topic_config_error_code == kNoTopic);
  REQUIRE(result.num_partitions == -1);
  REQUIRE(result.configs.value_or(std::vector<kafka::CreateTopicsResponse::CreatableTopicConfigs>())
              .empty());
}

TEST_CASE("authorizer: a client with Describe but not Create does not auto-create a topic") {
  GuardedNode node;
  node.rules.rule = [](Operation operation, ResourceType, std::string_view) {
    return operation == Operation::kDescribe;
  };
  kafka::MetadataRequest request;
  for (const char* const name : {"t", "new"}) request.topics->emplace_back().name = name;
  const auto response = node.broker.ask<kafka::MetadataResponse>(13, request);
  REQUIRE(response.topics.at(0).error_code == KafkaError::kNone);
  REQUIRE(response.topics.at(1).error_code == kNoTopic);
  REQUIRE(node.broker.commands_seen() == 0);
}

TEST_CASE("authorizer: lists hold what the client may see, and only that") {
  GuardedNode node;
  node.broker.create_topic("seen");
  node.rules.rule = [](Operation, ResourceType type, std::string_view name) {
    return type == ResourceType::kTopic && name == "seen";
  };
  kafka::MetadataRequest all;
  all.topics.reset();
  const auto metadata = node.broker.ask<kafka::MetadataResponse>(13, all);
  REQUIRE(metadata.topics.size() == 1);
  REQUIRE(metadata.topics[0].name == "seen");
  const auto described = node.broker.ask<kafka::DescribeTopicPartitionsResponse>(
      0, kafka::DescribeTopicPartitionsRequest{});
  REQUIRE(described.topics.size() == 1);
  REQUIRE(described.topics[0].name == "seen");
}

TEST_CASE("authorizer: a topic to delete by id is named only to clients that may describe it") {
  GuardedNode node;
  node.rules.rule = [](Operation operation, ResourceType, std::string_view) {
    return operation == Operation::kDescribe;
  };
  kafka::DeleteTopicsRequest request;
  request.topics.emplace_back().topic_id = node.id;
  const auto seen = node.broker.ask<kafka::DeleteTopicsResponse>(6, request).responses.at(0);
  REQUIRE(seen.error_code == kNoTopic);
  REQUIRE(seen.name == "t");
}

TEST_CASE("authorizer: a client that may write to any topic may be idempotent (KIP-679)") {
  GuardedNode node;
  node.rules.rule = [](Operation operation, ResourceType type, std::string_view name) {
    return operation == Operation::kWrite && type == ResourceType::kTopic && name == "t";
  };
  kafka::InitProducerIdRequest request;
  request.transactional_id.reset();
  REQUIRE(node.broker.ask<kafka::InitProducerIdResponse>(5, request).error_code ==
          KafkaError::kNone);
  request.transactional_id = "tx";
  REQUIRE(node.broker.ask<kafka::InitProducerIdResponse>(5, request).error_code ==
          kNoTransactionalId);
}

}  // namespace
}  // namespace millrace::broker
