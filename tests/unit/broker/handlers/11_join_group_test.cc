#include "broker/handlers/11_join_group.h"

#include "tests/support/broker_harness/broker_harness.h"
#include "tests/support/catch.h"

namespace millrace::broker {
namespace {

TEST_CASE("join group: strings that are not UTF-8 are rejected") {
  sim::BrokerHarness broker;
  const auto code = [&](const std::string& instance, const std::string& protocol) {
    kafka::JoinGroupRequest request;
    request.group_id = "g";
    request.group_instance_id = instance;
    request.protocol_type = "consumer";
    request.protocols.emplace_back().name = protocol;
    return broker.ask<kafka::JoinGroupResponse>(9, request).error_code;
  };
  REQUIRE(code("z\xfcrich", "range") == kafka::KafkaError::kInvalidRequest);
  REQUIRE(code("a", "r\xff") == kafka::KafkaError::kInvalidRequest);
  REQUIRE(code("z\xc3\xbcrich", "range") != kafka::KafkaError::kInvalidRequest);
}

}  // namespace
}  // namespace millrace::broker
