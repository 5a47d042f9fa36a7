#include "broker/handlers/10_find_coordinator.h"

#include "controller/metadata/codec.h"
#include "tests/support/broker_harness/broker_harness.h"
#include "tests/support/catch.h"

namespace millrace::broker {
namespace {

using kafka::FindCoordinatorRequest;
using kafka::FindCoordinatorResponse;
using kafka::KafkaError;
using sim::BrokerHarness;

constexpr std::int16_t kLastWithOneKey = 3;
constexpr std::int16_t kVersion = 6;

TEST_CASE("find coordinator: transactions are refused for good until the version is raised") {
  sim::BrokerOptions options;
  options.older_version = controller::kTransactionsVersion - 1;
  BrokerHarness broker(options);
  for (std::int16_t version = 1; version <= kLastWithOneKey; ++version) {
    {
      FindCoordinatorRequest request;
      request.key = "mine";
      request.key_type = 1;
      const auto response = broker.ask<FindCoordinatorResponse>(version, request);
      // librdkafka asks for ever after any other.
      REQUIRE(response.error_code == KafkaError::kTransactionalIdAuthorizationFailed);
      REQUIRE(response.node_id == kNoNode);
      REQUIRE(response.host.empty());
      REQUIRE(response.port == -1);
      REQUIRE(response.error_message);
      REQUIRE(response.error_message->find("millrace feature raise") != std::string::npos);
    }
  }
}

TEST_CASE("find coordinator: each of several keys is answered") {
  BrokerHarness broker;
  for (std::int16_t version = kLastWithOneKey + 1; version <= kVersion; ++version) {
    for (const std::int8_t type : {2, 3, -1}) {
      FindCoordinatorRequest request;
      request.coordinator_keys = {"b", "a"};
      request.key_type = type;
      const auto response = broker.ask<FindCoordinatorResponse>(version, request);
      REQUIRE(response.coordinators.size() == 2);
      REQUIRE(response.coordinators[0].key == "b");
      REQUIRE(response.coordinators[1].key == "a");
      for (const auto& coordinator : response.coordinators) {
        REQUIRE(coordinator.error_code == KafkaError::kInvalidRequest);
        REQUIRE(coordinator.error_message);
        REQUIRE(coordinator.node_id == kNoNode);
        REQUIRE(coordinator.port == -1);
      }
    }
  }
  REQUIRE(
      broker.ask<FindCoordinatorResponse>(kVersion, FindCoordinatorRequest{}).coordinators.empty());
}

}  // namespace
}  // namespace millrace::broker
