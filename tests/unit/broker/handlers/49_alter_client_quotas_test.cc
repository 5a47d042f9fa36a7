#include "broker/handlers/49_alter_client_quotas.h"

#include "proto/kafka/messages/describe_client_quotas.h"
#include "tests/support/broker_harness/requests.h"
#include "tests/support/catch.h"
#include "tests/support/contains.h"

namespace millrace::broker {
namespace {

using kafka::AlterClientQuotasRequest;
using kafka::AlterClientQuotasResponse;
using kafka::KafkaError;
using Entity = std::vector<AlterClientQuotasRequest::EntityData>;
using Filter = std::vector<kafka::DescribeClientQuotasRequest::ComponentData>;

AlterClientQuotasResponse::EntryData alter(sim::BrokerHarness& broker, Entity entity,
                                           std::string key, double value) {
  AlterClientQuotasRequest request;
  request.entries.push_back({std::move(entity), {{std::move(key), value}}});
  return broker.ask<AlterClientQuotasResponse>(1, request).entries.at(0);
}

kafka::DescribeClientQuotasResponse describe_quotas(sim::BrokerHarness& broker, Filter filter,
                                                    bool strict = false) {
  return broker.ask<kafka::DescribeClientQuotasResponse>(
      1, kafka::DescribeClientQuotasRequest{std::move(filter), strict});
}

/// The first value of each entity that matches.
std::vector<double> values(sim::BrokerHarness& broker, Filter filter, bool strict = false) {
  const auto response = describe_quotas(broker, std::move(filter), strict);
  std::vector<double> found;
  for (const auto& entry : response.entries.value()) found.push_back(entry.values.at(0).value);
  std::ranges::sort(found);
  return found;
}

TEST_CASE("client quotas: filters select entities by name, by default, or by type") {
  sim::BrokerHarness broker;
  alter(broker, {{"user", "ann"}}, "producer_byte_rate", 1);
  alter(broker, {{"user", "ann"}}, "request_percentage", 9);
  alter(broker, {{"client-id", "app"}, {"user", "ann"}}, "producer_byte_rate", 2);
  alter(broker, {{"user", std::nullopt}}, "producer_byte_rate", 3);
  alter(broker, {{"ip", "::1"}}, "connection_creation_rate", 4);
  REQUIRE(values(broker, {}) == std::vector<double>{1, 2, 3, 4});
  REQUIRE(values(broker, {}, true).empty());
  REQUIRE(values(broker, {{"user", 0, "ann"}}) == std::vector<double>{1, 2});
  REQUIRE(values(broker, {{"user", 1, std::nullopt}}) == std::vector<double>{3});
  REQUIRE(values(broker, {{"user", 2, std::nullopt}}, true) == std::vector<double>{1, 3});
  REQUIRE(values(broker, {{"ip", 0, "0::0:1"}}) == std::vector<double>{4});
  REQUIRE(describe_quotas(broker, {{"user", 0, "ann"}}, true).entries->at(0).values.size() == 2);
}

TEST_CASE("client quotas: invalid filters are refused") {
  sim::BrokerHarness broker;
  for (const Filter& filter :
       {Filter{{"user", 0, std::nullopt}}, Filter{{"user", 1, "ann"}},
        Filter{{"user", 3, std::nullopt}}, Filter{{"user", 0, "a"}, {"user", 0, "b"}},
        Filter{{"user", 0, "a"}, {"ip", 2, std::nullopt}}})
    REQUIRE(describe_quotas(broker, filter).error_code == KafkaError::kInvalidRequest);
  REQUIRE(describe_quotas(broker, {{"group", 0, "g"}}).error_code ==
          KafkaError::kUnsupportedVersion);
}

TEST_CASE("client quotas: invalid alterations never reach the controller") {
  sim::BrokerHarness broker;
  const std::size_t commands = broker.commands_seen();
  for (const auto& result :
       {alter(broker, {{"user", "a"}}, "producer_byte_rate", 0),
        alter(broker, {{"user", "a"}}, "byte_rate", 1),
        alter(broker, {{"group", "a"}}, "producer_byte_rate", 1),
        alter(broker, {{"user", "a"}, {"user", "b"}}, "producer_byte_rate", 1)})
    REQUIRE(result.error_code == KafkaError::kInvalidRequest);
  AlterClientQuotasRequest large;
  large.entries.resize(1'001);
  REQUIRE_CONTAINS(
      broker.ask<AlterClientQuotasResponse>(1, large).entries.at(0).error_message.value(),
      "at most 1000 entities");
  REQUIRE(broker.commands_seen() == commands);
  sim::BrokerHarness old({.older_version = 3});
  REQUIRE(alter(old, {{"user", "a"}}, "producer_byte_rate", 1).error_code ==
          KafkaError::kUnsupportedVersion);
}

}  // namespace
}  // namespace millrace::broker
