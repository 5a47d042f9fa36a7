#include "broker/limits.h"
#include "broker/partition/cold_reads.h"
#include "tests/support/broker_harness/requests.h"
#include "tests/support/catch.h"

namespace millrace::broker {
namespace {

using sim::BrokerHarness;

/// Creates the topic "t" with two batches in each partition, none of them in the page cache.
TopicId create_cold_topic(BrokerHarness& broker, std::int32_t partitions) {
  const TopicId id = broker.create_topic("t", partitions);
  for (std::int32_t partition = 0; partition < partitions; ++partition) {
    for (int batch = 0; batch < 2; ++batch)
      sim::produce(broker, {.id = id, .partition = partition});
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

TEST_CASE("a disk read that may not be throttled does not queue behind those that may") {
  BrokerHarness broker({.shards = 1});
  const TopicId id = create_cold_topic(broker, 1);
  broker.cold_reads_run = false;
  for (std::size_t i = 0; i <= kColdReadsMax; ++i)
    broker.send(broker.connect(), 17, sim::fetch_request({{.id = id}}, 17));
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

TEST_CASE("large disk reads wait while the results of others could exceed the byte limit") {
  ColdReads reads;
  ShardOutput output;
  storage::ReadPlan plan{};
  plan.end = 100 * kColdReadBytesMax;
  plan.max_bytes = kColdReadBytesMax / 2;
  for (std::uint64_t id = 1; id <= 4; ++id) reads.start({id, plan}, output);
  REQUIRE(output.cold_jobs.size() == 2);
  REQUIRE_FALSE(reads.cancel(2));
  REQUIRE(reads.cancel(3));
  reads.finish(1, output);
  REQUIRE(output.cold_jobs.size() == 3);
  REQUIRE(output.cold_jobs.back().id == 4);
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
