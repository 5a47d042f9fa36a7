#include "broker/limits.h"
#include "tests/support/broker_harness/requests.h"
#include "tests/support/catch.h"
#include "tests/unit/broker/groups/group_fixture.h"

namespace millrace::broker {
namespace {

using sim::BrokerHarness;

/// Creates the topic "t" with `batches` in each partition, none of them in the page cache.
TopicId create_cold_topic(BrokerHarness& broker, std::int32_t partitions, std::size_t batches = 2,
                          std::size_t value_bytes = 10) {
  const TopicId id = broker.create_topic("t", partitions);
  for (std::int32_t partition = 0; partition < partitions; ++partition) {
    for (std::size_t batch = 0; batch < batches; ++batch)
      sim::produce(broker, {.id = id, .partition = partition}, {.value_bytes = value_bytes});
  }
  broker.disk().has_page_cache = false;
  return id;
}

TEST_CASE("only the first disk read of a fetch may be throttled") {
  BrokerHarness broker({.shards = 1});
  const TopicId id = create_cold_topic(broker, 2);
  const auto request = sim::fetch_request({{.id = id}, {.id = id, .partition = 1}}, 17);
  const auto response = broker.ask<kafka::FetchResponse>(17, request);
  REQUIRE(sim::batches_in(response.responses.at(0).partitions.at(1).records).size() == 2);
  REQUIRE(broker.throttleable_reads == 1);
}

TEST_CASE("an offset lookup does not queue behind the first or later disk reads of consumers") {
  BrokerHarness broker({.shards = 1});
  const TopicId id = create_cold_topic(broker, 2);
  const auto request = sim::fetch_request({{.id = id}, {.id = id, .partition = 1}}, 17);
  broker.cold_reads_run = false;
  for (std::size_t i = 0; i < kColdReadsMax; ++i) broker.send(broker.connect(), 17, request);
  broker.settle();
  const auto completed_first_reads = GENERATE(std::size_t{0}, kColdReadsMax);
  for (std::size_t i = 0; i < completed_first_reads; ++i) broker.complete_cold_read();
  broker.settle();
  REQUIRE(broker.held_cold_reads() == kColdReadsMax);

  kafka::ListOffsetsRequest by_time;
  by_time.replica_id = kNoNode;
  by_time.topics.emplace_back().name = "t";
  by_time.topics[0].partitions.emplace_back().timestamp = TimestampMs(0);
  broker.send(broker.connect(), 11, by_time);
  broker.settle();
  REQUIRE(broker.held_cold_reads() == kColdReadsMax + 1);
}

TEST_CASE("the fetches of closed connections start no further disk reads") {
  BrokerHarness broker({.shards = 2});
  const TopicId id = create_cold_topic(broker, 4);
  const auto request = sim::fetch_request({{.id = id},
                                           {.id = id, .partition = 1},
                                           {.id = id, .partition = 2},
                                           {.id = id, .partition = 3}},
                                          17);
  broker.cold_reads_run = false;
  std::vector<ConnectionId> leaving;
  for (std::size_t i = 0; i < 3 * kColdReadsMax; ++i)
    broker.send(leaving.emplace_back(broker.connect(i % 2)), 17, request);
  broker.settle();
  const std::size_t started = broker.held_cold_reads();
  REQUIRE(started == 2 * kColdReadsMax);
  const auto staying = broker.send(broker.connect(), 17, request);
  for (const ConnectionId connection : leaving) broker.disconnect(connection);
  broker.settle();

  broker.cold_reads_run = true;
  broker.settle();
  REQUIRE(broker.completed_cold_reads == started + 4);
  const auto response = broker.response_to<kafka::FetchResponse>(staying, 17);
  for (const auto& partition : response.responses.at(0).partitions)
    REQUIRE(sim::batches_in(partition.records).size() == 2);
}

TEST_CASE("disk reads of an internal topic may be throttled for a client, not for a coordinator") {
  Fixture f(1, {{"offsets.topic.num.partitions", "1"}});
  REQUIRE(f.commit(1) == kafka::KafkaError::kNone);
  f.broker.disk().has_page_cache = false;
  f.broker.restart(true);
  f.broker.settle();
  REQUIRE(f.committed() == Offset(1));
  REQUIRE(f.broker.completed_cold_reads > 0);
  REQUIRE(f.broker.throttleable_reads == 0);

  const auto partition = sim::fetch(f.broker, {.id = f.broker.topic(kOffsetsTopic).id});
  REQUIRE_FALSE(sim::batches_in(partition.records).empty());
  REQUIRE(f.broker.throttleable_reads == 1);
}

TEST_CASE("a fetch that may be delayed holds and reads a limited number of bytes") {
  constexpr std::int32_t kFetchBytes = 50 << 20;
  constexpr std::size_t kBatches = 10;
  BrokerHarness broker({.shards = 1});
  const TopicId id = create_cold_topic(broker, 2, kBatches, kDelayedFetchBytesMax / 8);
  auto request = sim::fetch_request(
      {{.id = id, .max_bytes = kFetchBytes}, {.id = id, .partition = 1, .max_bytes = kFetchBytes}},
      17);
  request.min_bytes = 2;  // lifts kFetchResponseBytes
  request.max_bytes = kFetchBytes;
  request.session_epoch = 0;  // a new session reads its partitions in order
  const auto fetch_batches_of_first_partition = [&] {
    const auto response = broker.ask<kafka::FetchResponse>(17, request);
    REQUIRE(sim::batches_in(response.responses.at(0).partitions.at(1).records).size() == kBatches);
    return sim::batches_in(response.responses.at(0).partitions.at(0).records).size();
  };

  SECTION("the read that may be delayed is shortened") {
    REQUIRE(fetch_batches_of_first_partition() == 7);
    REQUIRE(broker.throttleable_reads == 1);
  }
  SECTION("a fetch that has more from the page cache is not delayed") {
    broker.disk().cached_directory = "/data/t-0";
    REQUIRE(fetch_batches_of_first_partition() == kBatches);
    REQUIRE(broker.completed_cold_reads == 1);
    REQUIRE(broker.throttleable_reads == 0);
  }
}

TEST_CASE("a new replica of many partitions starts only the disk reads that fit its window") {
  constexpr std::int32_t kPartitions = 20;
  constexpr NodeId kFollower(2);
  BrokerHarness broker({.shards = 1});
  const TopicId topic = create_cold_topic(broker, kPartitions);
  broker.cold_reads_run = false;
  // Its reads do not wait behind those of consumers.
  const auto consumers = GENERATE(std::size_t{0}, kColdReadsMax + 1);
  for (std::size_t i = 0; i < consumers; ++i)
    broker.send(broker.connect(), 17, sim::fetch_request({{.id = topic}}, 17));
  broker.settle();
  const std::size_t consumer_reads = broker.held_cold_reads();
  ReplicaMessages attaching{kFollower, {}};
  for (std::int32_t index = 0; index < kPartitions; ++index) {
    controller::Partition state = broker.topic("t").partitions[static_cast<std::size_t>(index)];
    state.replicas.push_back(kFollower);
    AttachRequest request{};
    request.id = {topic, PartitionIndex(index)};
    request.leader_epoch = state.leader_epoch;
    request.session = SessionNumber(1);
    request.log_start = request.log_end = request.acked_end = Offset(0);
    request.window = {kInSyncWindowBytes, kCatchUpWindowBytes};
    broker.commit({controller::PartitionRecord{request.id, state}});
    attaching.messages.emplace_back(request);
  }
  broker.settle();
  broker.shard(0).on_message(broker.now(), {std::move(attaching)});
  broker.settle();
  REQUIRE(broker.held_cold_reads() == consumer_reads + kCatchUpWindowBytes / kReplicaDataBytes);

  broker.cold_reads_run = true;
  broker.settle();
  REQUIRE(broker.throttleable_reads == consumers + kPartitions);
}

}  // namespace
}  // namespace millrace::broker
