#include "broker/client_quota.h"

#include "proto/kafka/messages/create_partitions.h"
#include "proto/kafka/messages/create_topics.h"
#include "proto/kafka/messages/delete_topics.h"
#include "proto/kafka/messages/metadata.h"
#include "tests/support/broker_harness/requests.h"
#include "tests/support/catch.h"

namespace millrace::broker {
namespace {

using namespace std::chrono_literals;
using kafka::KafkaError;

/// Records what the handlers charge. Time does not pass.
struct RecordedQuota final : ClientQuota {
  [[nodiscard]] std::size_t admit_fetch(MonotonicTime /*now*/, Duration /*delay_max*/) override {
    return bytes_max;
  }
  void charge_fetched_bytes(std::size_t bytes, MonotonicTime /*now*/) override {
    fetched += bytes;
    delay = 1'500us;
  }
  [[nodiscard]] std::optional<double> reserve_mutations(double partitions, bool may_refuse,
                                                        MonotonicTime /*now*/) override {
    if (may_refuse && mutations < 0) return std::nullopt;
    mutations -= partitions;
    return partitions;
  }
  void settle_mutations(const MutationOutcome& outcome, MonotonicTime /*now*/) override {
    mutations += outcome.refund;
    if (outcome.throttles && mutations < 0) delay = 7s;
  }
  [[nodiscard]] Duration throttle_time(MonotonicTime /*now*/) const override { return delay; }

  std::size_t bytes_max = 1 << 20;
  std::size_t fetched = 0;
  double mutations = 5;
  Duration delay{0};
};

struct NodeWithQuota {
  NodeWithQuota() { broker.context(broker.connection_of(0)).quota = &quota; }

  kafka::CreateTopicsResponse create(std::int16_t version,
                                     const std::map<std::string, std::int32_t>& topics,
                                     bool validate_only = false) {
    kafka::CreateTopicsRequest request;
    request.timeout_ms = 1'000;
    request.validate_only = validate_only;
    for (const auto& [name, partitions] : topics) request.topics.push_back({name, partitions, 1});
    return broker.ask<kafka::CreateTopicsResponse>(version, request);
  }

  RecordedQuota quota;
  sim::BrokerHarness broker{{.settings = {{"auto.create.topics.enable", "true"}}}};
};

TEST_CASE("quotas: a fetch is cut to the burst, and its response has the throttle time") {
  NodeWithQuota node;
  const TopicId id = node.broker.create_topic("t");
  for (int i = 0; i < 3; ++i) sim::produce(node.broker, {.id = id});
  node.quota.bytes_max = 1;
  const auto response =
      node.broker.ask<kafka::FetchResponse>(17, sim::fetch_request({{.id = id}}, 17));
  REQUIRE(sim::batches_in(response.responses.at(0).partitions.at(0).records).size() == 1);
  REQUIRE(node.quota.fetched == sim::bytes_of(response));
  REQUIRE(response.throttle_time_ms == 2);
}

TEST_CASE("quotas: a fetch above the quota waits for its turn, or ends without records") {
  NodeWithQuota node;
  const TopicId id = node.broker.create_topic("t", 1, {{"retention.ms", "-1"}});
  sim::produce(node.broker, {.id = id});
  node.quota.bytes_max = 0;
  node.quota.delay = 100ms;
  auto request = sim::fetch_request({{.id = id}}, 17);
  request.max_wait_ms = 2'000;
  const RequestId sent = node.broker.send(node.broker.connection_of(0), 17, request);
  node.broker.pass(1s);
  node.quota.bytes_max = GENERATE(0U, 1U);
  node.broker.pass(2s);
  const auto response = node.broker.response_to<kafka::FetchResponse>(sent, 17);
  const auto& partition = response.responses.at(0).partitions.at(0);
  REQUIRE(sim::batches_in(partition.records).size() == node.quota.bytes_max);
  REQUIRE(partition.high_watermark == Offset(1));
}

TEST_CASE("quotas: topics are created until the mutation quota is used up") {
  NodeWithQuota node;
  REQUIRE(node.create(7, {{"a", 100}}, /*validate_only=*/true).topics.at(0).error_code ==
          KafkaError::kNone);
  REQUIRE(node.create(7, {{"invalid!", 100}}).topics.at(0).error_code != KafkaError::kNone);
  REQUIRE(node.quota.mutations == 5);
  const auto response = node.create(7, {{"a", 4}, {"b", 4}, {"c", 1}});
  REQUIRE(response.topics.at(1).error_code == KafkaError::kNone);
  REQUIRE(response.topics.at(2).error_code == KafkaError::kThrottlingQuotaExceeded);
  REQUIRE(response.throttle_time_ms == 7'000);
  REQUIRE(node.quota.mutations == -3);
  REQUIRE(node.create(7, {{"a", 4}}).topics.at(0).error_code == KafkaError::kTopicAlreadyExists);
}

TEST_CASE("quotas: a client that disconnects is charged for its topics") {
  NodeWithQuota node;
  node.broker.controller_runs = false;
  const ConnectionId client = node.broker.connect();
  node.broker.context(client).quota = &node.quota;
  node.broker.send(client, 7, kafka::CreateTopicsRequest{{{"a", 3, 1}}, 1'000});
  node.broker.disconnect(client);
  REQUIRE(node.quota.mutations == 2);
}

TEST_CASE("quotas: a small fetch limit starves no partition") {
  NodeWithQuota node;
  const TopicId id = node.broker.create_topic("t", 2);
  for (const std::int32_t partition : {0, 1})
    sim::produce(node.broker, {.id = id, .partition = partition});
  node.quota.bytes_max = 1;
  auto request = sim::fetch_request({{.id = id}, {.id = id, .partition = 1}}, 17);
  request.max_bytes = 50 << 20;
  std::set<PartitionIndex> served;
  for (int i = 0; i < 10; ++i) {
    const auto response = node.broker.ask<kafka::FetchResponse>(17, request);
    for (const auto& topic : response.responses) {
      for (const auto& partition : topic.partitions) {
        if (!partition.records->empty()) served.insert(partition.partition_index);
      }
    }
  }
  REQUIRE(served.size() == 2);
}

TEST_CASE("quotas: an old client above its mutation quota is only delayed") {
  NodeWithQuota node;
  const auto response = node.create(5, {{"a", 10}, {"b", 10}});
  REQUIRE(response.topics.at(1).error_code == KafkaError::kNone);
  REQUIRE(response.throttle_time_ms == 7'000);
}

TEST_CASE("quotas: added, deleted and automatic partitions count as mutations") {
  NodeWithQuota node;
  node.broker.create_topic("t", 2);
  kafka::CreatePartitionsRequest more{{{"t", 9, std::nullopt}}, 1'000};
  REQUIRE(node.broker.ask<kafka::CreatePartitionsResponse>(3, more).throttle_time_ms == 0);
  REQUIRE(node.quota.mutations == -2);
  kafka::DeleteTopicsRequest deletion;
  deletion.topic_names = {"t"};
  deletion.timeout_ms = 1'000;
  const auto delete_topic = [&] {
    return node.broker.ask<kafka::DeleteTopicsResponse>(5, deletion).responses.at(0).error_code;
  };
  const auto use_new_topic = [&] {
    kafka::MetadataRequest request;
    request.topics.emplace().emplace_back().name = "automatic";
    return node.broker.ask<kafka::MetadataResponse>(9, request).topics.at(0).error_code;
  };
  REQUIRE(use_new_topic() == KafkaError::kUnknownTopicOrPartition);
  REQUIRE(node.quota.delay == 0s);
  REQUIRE(delete_topic() == KafkaError::kThrottlingQuotaExceeded);
  node.quota.mutations = 20;
  REQUIRE(delete_topic() == KafkaError::kNone);
  REQUIRE(use_new_topic() == KafkaError::kNone);
  REQUIRE(node.quota.mutations == 10);
}

}  // namespace
}  // namespace millrace::broker
