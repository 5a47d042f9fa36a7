#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "proto/kafka/records/batch_builder.h"
#include "tests/support/broker_harness/requests.h"
#include "tests/support/catch.h"
#include "tests/support/contains.h"

namespace millrace::broker::conditions_test {

using kafka::KafkaError;
using ProduceResult = kafka::ProduceResponse::PartitionProduceResponse;

struct TestRecord {
  std::optional<std::string> key;
  std::vector<std::pair<std::string, std::optional<std::string>>> headers{};
  std::optional<std::string> value = "value";
};

inline TestRecord at_offset(std::int64_t offset) {
  return {std::nullopt, {{"millrace.if.offset", std::to_string(offset)}}};
}
inline TestRecord unchanged(const std::string& key, std::int64_t after) {
  return {key, {{"millrace.if.key.unchanged.after", std::to_string(after)}}};
}

inline SharedBytes batch_of(const std::vector<TestRecord>& records,
                            const kafka::BatchOptions& options = {}) {
  const auto view = [](const auto& text) {
    return text ? std::optional(as_bytes(*text)) : std::nullopt;
  };
  kafka::BatchBuilder builder(options);
  for (const TestRecord& record : records) {
    std::vector<kafka::BatchBuilder::Header> headers;
    headers.reserve(record.headers.size());
    for (const auto& [name, value] : record.headers) headers.emplace_back(name, view(value));
    builder.add(kNoTimestamp, view(record.key), view(record.value), headers);
  }
  return builder.build();
}

/// A node with one partition "t", which checks conditions unless `configs` say otherwise.
struct ConditionalTopic {
  explicit ConditionalTopic(std::map<std::string, std::string> configs = {},
                            sim::BrokerOptions options = {})
      : broker(std::move(options)) {
    configs.emplace("millrace.conditions", "true");
    id = broker.create_topic("t", 1, configs);
  }

  ProduceResult send(const std::vector<TestRecord>& records,
                     const kafka::BatchOptions& options = {}, std::int16_t acks = -1) {
    const auto request =
        sim::produce_request({.id = id, .acks = acks}, 13, batch_of(records, options));
    return broker.ask<kafka::ProduceResponse>(13, request)
        .responses.at(0)
        .partition_responses.at(0);
  }
  /// Sends the batch again if the leader had to look back.
  ProduceResult send_twice(const std::vector<TestRecord>& records) {
    const ProduceResult first = send(records);
    return first.error_code == KafkaError::kNotEnoughReplicas ? send(records) : first;
  }
  void set_conditions(const char* value) {
    broker.commit({controller::ConfigRecord{id, "millrace.conditions", value}});
  }
  Offset end() { return sim::list_offset(broker, "t", -1).offset; }

  sim::BrokerHarness broker;
  TopicId id;
};

inline void require_refusal(const ProduceResult& result, const std::string& reason,
                            KafkaError error = KafkaError::kInvalidRecord) {
  REQUIRE_CONTAINS(result.error_message.value_or("stored"), reason);
  REQUIRE(result.error_code == error);
}

}  // namespace millrace::broker::conditions_test
