#include "broker/partition/index_cache.h"

#include "broker/limits.h"
#include "tests/support/broker_harness/requests.h"
#include "tests/support/catch.h"

namespace millrace::broker {
namespace {

using std::chrono::seconds;

/// Four partitions with one sealed segment of 100 batches each, whose indexes are not loaded.
struct SealedSegments {
  explicit SealedSegments(std::map<std::string, std::string> settings)
      : broker({.settings = std::move(settings)}) {
    const auto segment_bytes = 100 * sim::make_batch({}).bytes.size();
    id = broker.create_topic(
        "t", 4, {{"segment.bytes", std::to_string(segment_bytes)}, {"retention.ms", "-1"}});
    for (std::int32_t partition = 0; partition < 4; ++partition) {
      for (int i = 0; i <= 100; ++i) sim::produce(broker, {.id = id, .partition = partition});
    }
    broker.restart(false);
    broker.pass(seconds(2));
    active_bytes = cached_bytes();
  }
  void read(std::int32_t partition) {
    REQUIRE(sim::fetch(broker, {.id = id, .partition = partition}).records->size() > 0);
  }
  std::uint64_t cached_bytes() {
    return broker.shard(0).counters().index_cache_bytes - active_bytes;
  }

  sim::BrokerHarness broker;
  TopicId id;
  std::uint64_t active_bytes = 0;
};

TEST_CASE("an index that no read has used for a minute is released") {
  // The scrubber's reads would use the indexes.
  SealedSegments f(std::map<std::string, std::string>{{"millrace.scrub.interval.ms", "0"}});
  f.read(0);
  const std::uint64_t one_index = f.cached_bytes();
  REQUIRE(one_index >= 800);
  f.read(1);
  f.broker.pass(kIndexIdleTime - seconds(5));
  REQUIRE(f.cached_bytes() == 2 * one_index);
  f.read(1);
  f.broker.pass(seconds(10));
  REQUIRE(f.cached_bytes() == one_index);
  f.broker.pass(kIndexIdleTime);
  REQUIRE(f.cached_bytes() == 0);
}

TEST_CASE("the indexes of all partitions share one budget") {
  SealedSegments f(std::map<std::string, std::string>{{"millrace.index.cache.bytes", "3000"}});
  for (std::int32_t partition = 0; partition < 4; ++partition) {
    f.read(partition);
    REQUIRE(f.cached_bytes() > 0);
    REQUIRE(f.cached_bytes() <= 3000);
    f.broker.pass(seconds(2));
  }
}

TEST_CASE("active segments count against the index budget") {
  sim::BrokerHarness broker({.settings = {{"millrace.index.cache.bytes", "10000"}}});
  const TopicId id = broker.create_topic("t", 2, {{"retention.ms", "-1"}});
  for (int i = 0; i < 3'000; ++i) sim::produce(broker, {.id = id, .partition = i % 2});
  broker.pass(seconds(3));
  REQUIRE(broker.shard(0).counters().index_cache_bytes > 0);
  REQUIRE(broker.shard(0).counters().index_cache_bytes < 10'000);
  REQUIRE(sim::batches_in(sim::fetch(broker, {.id = id}).records).size() == 1'500);
  REQUIRE(broker.shard(0).counters().index_cache_bytes < 10'000);
}

}  // namespace
}  // namespace millrace::broker
