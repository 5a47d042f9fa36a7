#include "broker/memory_limits.h"

#include "base/settings/settings.h"
#include "tests/support/broker_harness/requests.h"
#include "tests/support/catch.h"

namespace millrace::broker {
namespace {

RequestId send_fetch_of_all(sim::BrokerHarness& broker, TopicId id, std::int64_t offset = 0) {
  auto request = sim::fetch_request(
      {{"t", id, 0, offset}, {"t", id, 1, offset}, {"t", id, 2, offset}, {"t", id, 3, offset}}, 17);
  request.min_bytes = 1'024;
  const RequestId sent = broker.send(broker.connect(), 17, request);
  broker.settle();
  return sent;
}

TEST_CASE("memory limits: fetches wait for the memory of unsent responses") {
  const auto budget = std::make_shared<MemoryBudget>(400'000);
  sim::BrokerHarness broker({.shards = 2, .record_memory = budget});
  const TopicId id = broker.create_topic("t", 4, {{"retention.ms", "-1"}});
  for (int i = 0; i < 40; ++i)
    sim::produce(broker, {.id = id, .partition = i % 4}, {.value_bytes = 50'000});
  broker.disk().has_page_cache = GENERATE(true, false);
  std::vector<RequestId> sent(30);
  for (RequestId& each : sent) each = send_fetch_of_all(broker, id);
  REQUIRE(budget->available() == 0);
  const auto bytes_in = [&](const Reply& reply) {
    return sim::bytes_of(broker.decode<kafka::FetchResponse>(reply, 17));
  };

  SECTION("and are all served") {
    for (int round = 0; round < 30; ++round) {
      REQUIRE(budget->used() < 650'000);
      std::erase_if(sent, [&](RequestId each) {
        const auto reply = broker.take_reply(each);
        if (reply) REQUIRE(reply->charged_bytes == bytes_in(*reply));
        if (reply && broker.disk().has_page_cache && round == 0) REQUIRE(bytes_in(*reply) > 0);
        return reply.has_value();
      });
      broker.pass(kShardTickMax);
    }
    REQUIRE(sent.empty());
    REQUIRE(budget->used() == 0);
  }
  SECTION("but not for longer than clients do") {
    REQUIRE_FALSE(broker.take_reply(sent.back()));
    broker.pass(kFetchMemoryWaitMax + kShardTickMax);
    REQUIRE(bytes_in(broker.take_reply(sent.back()).value()) == 0);
  }
  SECTION("unless there is nothing to read") {
    REQUIRE(broker.take_reply(send_fetch_of_all(broker, id, 10)));
  }
}

TEST_CASE("memory limits: a flood of new producers evicts neither a busy one nor the newest") {
  const auto [setting, value] = GENERATE(table<std::string, std::string>(
      {{"millrace.producers.bytes", "1048576"}, {"millrace.producers.per.partition.max", "600"}}));
  sim::BrokerHarness broker({.settings = {{setting, value}}});
  const TopicId id = broker.create_topic("t", 4, {{"retention.ms", "-1"}});
  for (int i = 0; i < 3; ++i) sim::produce(broker, {.id = id}, {.producer = 1, .sequence = i});
  Offset last;
  for (int producer = 2; producer <= 4'000; ++producer)
    last = sim::produce(broker, {.id = id, .partition = producer % 4}, {.producer = producer})
               .base_offset;
  const ShardCounters counters = broker.shard(0).counters();
  REQUIRE(broker.shard(0).memory().producers.bytes <= 1 << 20);
  REQUIRE(counters.producers + counters.producers_evicted == 4'000);
  REQUIRE(sim::produce(broker, {.id = id}, {.producer = 1, .sequence = 1}).base_offset ==
          Offset(1));
  REQUIRE(sim::produce(broker, {.id = id}, {.producer = 4'000}).base_offset == last);
}

TEST_CASE("memory limits: the shares of a small node") {
  Settings settings;
  REQUIRE(MemoryLimits(settings, 2).transactional_ids(50) == kTransactionalIdsMax);
  REQUIRE_OK(settings.set("millrace.memory.bytes", "536870912"));
  const MemoryLimits limits(settings, 2);
  REQUIRE(limits.transactional_ids(50) == 2'621);
  REQUIRE(limits.share_states(50) == 1'310);
  REQUIRE(limits.share_partitions() == 2'048);
  REQUIRE(limits.waiting_fetch_partitions() == 32'768);
  REQUIRE(limits.replication_window(kInSyncWindowBytes, 3) == 4 << 20);
}

}  // namespace

}  // namespace millrace::broker
