#include "broker/conditions/batch_conditions.h"

#include "broker/limits.h"
#include "proto/kafka/records/condition_headers.h"
#include "tests/unit/broker/conditions/conditional_topic.h"

namespace millrace::broker::conditions_test {

TEST_CASE("conditions: a malformed condition refuses the whole batch, and names its record") {
  const std::string offset = "millrace.if.offset";
  const std::string after = "millrace.if.key.unchanged.after";
  const std::pair<TestRecord, const char*> cases[] = {
      {{"k", {{offset, ""}}}, "malformed millrace.if.offset"},
      {{"k", {{offset, std::nullopt}}}, "malformed"},
      {{"k", {{offset, "-1"}}}, "0 or more"},
      {{"k", {{offset, "1 "}}}, "malformed"},
      {{"k", {{offset, "+1"}}}, "malformed"},
      {{"k", {{offset, std::string("\0\0\0\1", 4)}}}, "decimal text"},
      {{"k", {{offset, "9223372036854775808"}}}, "malformed"},
      {{"k", {{after, "-2"}}}, "-1 or more"},
      {{"k", {{offset, "1"}, {offset, "1"}}}, "millrace.if.offset twice"},
      {{"k", {{"millrace.if.ofset", "1"}}}, "unknown header"},
      {{"k", {{"Millrace.If.Offset", "1"}}}, "unknown header"},
      {{std::nullopt, {{after, "0"}}}, "no key"},
      {{"k", {{offset, "9223372036854775807"}}}, "future offset"},
      {{"k", {{after, "9223372036854775807"}}}, "future offset"},
      {unchanged("k", 1), "future offset"},
  };
  ConditionalTopic topic;
  for (const auto& [record, reason] : cases) {
    const ProduceResult result = topic.send({{"innocent"}, record});
    require_refusal(result, reason);
    REQUIRE(result.record_errors.size() == 1);
    REQUIRE(result.record_errors[0].batch_index == 1);
  }
  REQUIRE(topic.end() == Offset(0));
}

TEST_CASE("conditions: only a batch with a condition needs acks=all") {
  ConditionalTopic topic;
  require_refusal(topic.send({at_offset(0)}, {}, 1), "acks=all", KafkaError::kInvalidRequiredAcks);
  REQUIRE(topic.send({{"k"}}, {}, 1).base_offset == Offset(0));
}

TEST_CASE("conditions: another topic stores the headers without checking them") {
  ConditionalTopic topic(std::map<std::string, std::string>{{"millrace.conditions", "false"}});
  REQUIRE(topic.send({at_offset(5), {"k", {{"millrace.if.offset", "x"}}}}, {}, 1).base_offset ==
          Offset(0));
}

TEST_CASE("conditions: compressed batches are checked, also those that expand far") {
  const auto codec = static_cast<kafka::Compression>(GENERATE(1, 2, 3, 4));
  const std::size_t value_bytes = GENERATE(10U, 2'000'000U);
  ConditionalTopic topic;
  TestRecord record = unchanged("k", -1);
  record.value = std::string(value_bytes, 'v');
  REQUIRE(topic.send({record}, {.compression = codec}).base_offset == Offset(0));
  require_refusal(topic.send({record}, {.compression = codec}), "conflict: ");
  require_refusal(topic.send({record}, {.compression = codec}, 1), "acks=all",
                  KafkaError::kInvalidRequiredAcks);
}

TEST_CASE("conditions: the records of a batch and their decompressed size are limited") {
  ConditionalTopic topic(std::map<std::string, std::string>{{"max.message.bytes", "9000000"}});
  std::vector<TestRecord> records(kConditionBatchRecordsMax, {"k"});
  REQUIRE(topic.send(records).error_code == KafkaError::kNone);
  records.push_back({"k"});
  require_refusal(topic.send(records), "at most 100000 records", KafkaError::kRecordListTooLarge);
  const TestRecord large{"k", {}, std::string(kafka::kConditionBatchBytesMax, 'v')};
  REQUIRE(topic.send({large}, {.compression = kafka::Compression::kLz4}).error_code ==
          KafkaError::kRecordListTooLarge);
}

}  // namespace millrace::broker::conditions_test
