#include "broker/conditions/look_back.h"

#include "broker/limits.h"
#include "proto/kafka/records/condition_headers.h"
#include "tests/unit/broker/conditions/conditional_topic.h"

namespace millrace::broker::conditions_test {
namespace {

/// The key of each record is its offset.
void fill_with_numbered_keys(ConditionalTopic& topic, int batches, int records,
                             std::size_t value_bytes) {
  std::int64_t offset = topic.end().value();
  for (int batch = 0; batch < batches; ++batch) {
    std::vector<TestRecord> filling(static_cast<std::size_t>(records));
    for (TestRecord& record : filling)
      record = {std::to_string(offset++), {}, std::string(value_bytes, 'v')};
    REQUIRE(topic.send(filling).error_code == KafkaError::kNone);
  }
}

}  // namespace

TEST_CASE(
    "look-back: a new leader reads old keys, and meanwhile serves writers that are up to date") {
  ConditionalTopic topic(
      std::map<std::string, std::string>{{"segment.bytes", GENERATE("2000", "1000000")}});
  fill_with_numbered_keys(topic, 100, 30, 10);
  topic.broker.restart(false);
  topic.broker.cold_reads_run = false;
  require_refusal(topic.send({unchanged("5", 4)}), "reading the keys",
                  KafkaError::kNotEnoughReplicas);
  require_refusal(topic.send({unchanged("6", 4)}), "reading the keys",
                  KafkaError::kNotEnoughReplicas);
  REQUIRE(topic.broker.held_cold_reads() == 1);
  REQUIRE(topic.send({unchanged("7", 2'999)}).base_offset == Offset(3'000));
  topic.broker.cold_reads_run = true;
  topic.broker.settle();
  for (int key = 8; key < 3'000; key += 97)
    require_refusal(topic.send({unchanged(std::to_string(key), 4)}),
                    "at offset " + std::to_string(key) + ";");
  require_refusal(topic.send({unchanged("7", 7)}), "at offset 3000");
  REQUIRE(topic.send({unchanged("5", 5)}).base_offset == Offset(3'001));
}

TEST_CASE(
    "look-back: the number of reads follows the size of the log, also if the sizes of records "
    "differ") {
  ConditionalTopic topic;
  fill_with_numbered_keys(topic, 10, 1, 900'000);
  fill_with_numbered_keys(topic, 20, 1'000, 1);
  fill_with_numbered_keys(topic, 10, 1, 900'000);
  const std::size_t reads_before = topic.broker.completed_cold_reads;
  require_refusal(topic.send_twice({unchanged("0", -1)}), "at offset 0");
  require_refusal(topic.send({unchanged("10000", -1)}), "at offset 10000");
  REQUIRE(topic.broker.completed_cold_reads - reads_before < 100);
}

TEST_CASE("look-back: a scan that begins in the saved part of an index misses no later key") {
  ConditionalTopic topic({}, {.settings = {{"millrace.index.cache.bytes", "0"}}});
  fill_with_numbered_keys(topic, 600, 1, 1'000);
  topic.broker.pass(std::chrono::seconds(2));
  fill_with_numbered_keys(topic, 5, 1, 1'000);
  require_refusal(topic.send_twice({unchanged("602", 500)}), "at offset 602");
}

TEST_CASE("look-back: an offset beyond the limit on bytes is too old, without a read") {
  ConditionalTopic topic({}, {.settings = {{"millrace.conditions.lookback.bytes", "10000"}}});
  fill_with_numbered_keys(topic, 100, 1, 1'000);
  const std::size_t reads_before = topic.broker.completed_cold_reads;
  require_refusal(topic.send({unchanged("new", 80)}), "millrace.conditions.lookback.bytes");
  REQUIRE(topic.broker.completed_cold_reads == reads_before);
  REQUIRE(topic.send_twice({unchanged("new", 95)}).base_offset == Offset(100));
}

TEST_CASE(
    "look-back: keys beyond the limit on memory are too old, and are not read again and again") {
  ConditionalTopic topic({}, {.settings = {{"millrace.conditions.index.bytes", "8192"}}});
  fill_with_numbered_keys(topic, 20, 100, 1);
  require_refusal(topic.send_twice({unchanged("new", -1)}), "millrace.conditions.index.bytes");
  REQUIRE(topic.broker.shard(0).counters().condition_index_bytes <= 8'192);
  const std::size_t reads_before = topic.broker.completed_cold_reads;
  require_refusal(topic.send({unchanged("new", -1)}), "too old: ");
  REQUIRE(topic.broker.completed_cold_reads == reads_before);
  REQUIRE(topic.send({unchanged("new", 1'900)}).base_offset == Offset(2'000));

  topic.broker.commit(
      {controller::ConfigRecord{std::nullopt, "millrace.conditions.index.bytes", "1000000"}});
  topic.broker.pause(kLookBackPause);
  require_refusal(topic.send_twice({unchanged("0", -1)}), "at offset 0");
  for (int key = 1; key < 2'000; ++key)
    require_refusal(topic.send({unchanged(std::to_string(key), -1)}), "conflict: ");
}

TEST_CASE("look-back: an older batch that cannot be indexed is not taken for corruption") {
  ConditionalTopic topic(std::map<std::string, std::string>{{"millrace.conditions", "false"}});
  REQUIRE(topic
              .send({{"k", {}, std::string(kafka::kConditionBatchBytesMax, 'v')}},
                    {.compression = kafka::Compression::kLz4})
              .base_offset == Offset(0));
  topic.set_conditions("true");
  REQUIRE(topic.send({{"other"}}).base_offset == Offset(1));
  REQUIRE(topic.send_twice({unchanged("k", 0)}).base_offset == Offset(2));
  require_refusal(topic.send_twice({unchanged("new", -1)}),
                  "the batch at offset 0 cannot be indexed");
  REQUIRE(topic.broker.unreadable.empty());
}

}  // namespace millrace::broker::conditions_test
