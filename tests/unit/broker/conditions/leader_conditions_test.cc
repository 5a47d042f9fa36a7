#include "broker/conditions/leader_conditions.h"

#include "proto/kafka/messages/delete_records.h"
#include "tests/unit/broker/conditions/conditional_topic.h"
#include "tests/unit/broker/mirror/mirror_fixture.h"

namespace millrace::broker::conditions_test {

TEST_CASE("conditions: a record with millrace.if.offset is stored only at that offset") {
  ConditionalTopic topic({}, {.shards = 2});
  REQUIRE(topic.send({at_offset(0), {"k"}, at_offset(2)}).base_offset == Offset(0));
  require_refusal(topic.send({at_offset(2)}), "would get offset 3, after a record at offset 2");
  require_refusal(topic.send({at_offset(4)}), "future offset: ");
  require_refusal(topic.send({at_offset(3), at_offset(3)}), "conflict: record 1");
  REQUIRE(topic.send({at_offset(3)}).base_offset == Offset(3));
  const TopicCounters& counters = topic.broker.shard(0).counters().topics.at("t");
  REQUIRE(counters.conditions_met == 2);
  REQUIRE(counters.condition_conflicts == 2);
}

TEST_CASE("conditions: only a later record of the same key is a conflict") {
  ConditionalTopic topic;
  REQUIRE(topic.send({unchanged("a", -1), unchanged("b", -1), {std::nullopt}}).base_offset ==
          Offset(0));
  require_refusal(topic.send({unchanged("b", 0)}), "its key has a record at offset 1");
  REQUIRE(topic.send({unchanged("a", 0)}).base_offset == Offset(3));  // the key's last offset
  REQUIRE(topic.send({unchanged("b", 3)}).base_offset == Offset(4));  // the writer's position
  REQUIRE(topic.send({{"a", {}, std::nullopt}}).base_offset ==
          Offset(5));  // a tombstone without a condition
  require_refusal(topic.send({unchanged("new", -1), unchanged("a", 4)}), "at offset 5");
  REQUIRE(topic.send({unchanged("new", -1), unchanged("", -1)}).base_offset == Offset(6));
}

TEST_CASE("conditions: earlier records of the same batch count") {
  ConditionalTopic topic;
  require_refusal(topic.send({{"a"}, unchanged("a", -1)}), "record 0 of the same batch");
  REQUIRE(topic.send({unchanged("a", -1), unchanged("a", 0), {"a"}}).base_offset == Offset(0));
}

TEST_CASE("conditions: a record counts before it is written") {
  ConditionalTopic topic;
  topic.broker.writer_runs = false;
  topic.broker.send(topic.broker.connect(), 13,
                    sim::produce_request({.id = topic.id}, 13, batch_of({unchanged("a", -1)})));
  topic.broker.settle();
  require_refusal(topic.send({unchanged("a", -1)}), "conflict: ");
}

TEST_CASE(
    "conditions: the retry of an idempotent producer gets its first offset, also after a restart") {
  ConditionalTopic topic;
  kafka::BatchOptions producer{.producer_id = ProducerId(1),
                               .producer_epoch = ProducerEpoch(0),
                               .base_sequence = Sequence(0)};
  for (int attempt = 0; attempt < 3; ++attempt) {
    if (attempt == 2) topic.broker.restart(false);
    const ProduceResult result = topic.send({at_offset(0), unchanged("a", -1)}, producer);
    REQUIRE(result.error_code == KafkaError::kNone);
    REQUIRE(result.base_offset == Offset(0));
  }
  producer.base_sequence = Sequence(2);
  require_refusal(topic.send({at_offset(0)}, producer), "conflict: ");
  producer.producer_epoch = ProducerEpoch(1);
  producer.base_sequence = Sequence(0);
  REQUIRE(topic.send({at_offset(2)}, producer).base_offset == Offset(2));
}

TEST_CASE("conditions: a record whose write has failed is no conflict") {
  ConditionalTopic topic;
  REQUIRE(topic.send({unchanged("a", -1)}).base_offset == Offset(0));
  TestRecord record = unchanged("b", -1);
  record.value = std::string(1'000, 'v');
  topic.broker.disk().set_capacity(0);
  REQUIRE(topic.send({record}).error_code == KafkaError::kKafkaStorageError);
  topic.broker.disk().set_capacity(std::nullopt);
  topic.broker.pass(std::chrono::milliseconds(1'100));
  REQUIRE(topic.send({{"c"}}).base_offset == Offset(1));
  REQUIRE(topic.send_twice({record}).base_offset == Offset(2));
}

TEST_CASE("conditions: records that were stored while the setting was off count") {
  ConditionalTopic topic;
  REQUIRE(topic.send({unchanged("a", -1)}).base_offset == Offset(0));
  topic.set_conditions("false");
  REQUIRE(topic.send({{"b"}}).base_offset == Offset(1));
  REQUIRE(topic.broker.shard(0).counters().condition_index_bytes == 0);
  topic.set_conditions("true");
  require_refusal(topic.send_twice({unchanged("b", 0)}), "at offset 1");
}

TEST_CASE("conditions: an offset before deleted records is too old") {
  ConditionalTopic topic;
  topic.send({{"a"}, {"b"}, {"c"}});
  kafka::DeleteRecordsRequest request;
  request.topics = {{"t", {{PartitionIndex(0), Offset(2)}}}};
  request.timeout_ms = 1'000;
  topic.broker.ask<kafka::DeleteRecordsResponse>(2, request);
  require_refusal(topic.send({unchanged("b", 0)}), "too old: ");
  REQUIRE(topic.broker.shard(0).counters().topics.at("t").conditions_too_old == 1);
  REQUIRE(topic.send_twice({unchanged("b", 1)}).base_offset == Offset(3));
}

TEST_CASE(
    "conditions: an offset among the copies of a compacted topic is too old after the promotion") {
  MirrorFixture mirror;
  mirror.at_source().append({.records = 3});
  mirror.create();
  mirror.promote();
  const TopicId id = mirror.broker.topic("t").id;
  mirror.broker.commit({controller::ConfigRecord{id, "millrace.conditions", "true"},
                        controller::ConfigRecord{id, "cleanup.policy", "compact"}});
  const auto send = [&](const TestRecord& record) {
    const auto request = sim::produce_request({.id = id}, 13, batch_of({record}));
    return mirror.broker.ask<kafka::ProduceResponse>(13, request)
        .responses.at(0)
        .partition_responses.at(0);
  };
  require_refusal(send(unchanged("k", 1)), "copies of a compacted topic");
  REQUIRE(send(unchanged("k", 2)).base_offset == Offset(3));
}

}  // namespace millrace::broker::conditions_test
