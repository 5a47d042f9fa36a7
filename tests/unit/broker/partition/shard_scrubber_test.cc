#include "broker/partition/shard_scrubber.h"

#include "tests/support/broker_harness/requests.h"
#include "tests/support/catch.h"

namespace millrace::broker {
namespace {

using std::chrono::seconds;

/// A node with two partitions of 4 MB each.
struct ScrubbingNode {
  ScrubbingNode(const char* interval_ms, const char* bytes_per_second)
      : broker({.settings = {{"millrace.scrub.interval.ms", interval_ms},
                             {"millrace.scrub.bytes.per.second", bytes_per_second}}}),
        topic(broker.create_topic("t", 2, {{"segment.bytes", "1000000"}, {"retention.ms", "-1"}})) {
    for (int i = 0; i < 80; ++i)
      sim::produce(broker, {.id = topic, .partition = i % 2}, {.value_bytes = 100'000});
  }
  std::uint64_t bytes_read() { return broker.shard(0).counters().scrubbed_bytes; }
  ScrubStats stats(std::size_t partition) {
    return broker.shard(0).partition_stats().at(partition).scrub;
  }

  sim::BrokerHarness broker;
  TopicId topic;
};

TEST_CASE("the scrubber reads every replica within the interval, and not much more often") {
  ScrubbingNode f("20000", "100000000");
  for (int second = 0; second < 60; ++second) {
    f.broker.pass(seconds(1));
    for (const std::size_t partition : {0U, 1U})
      REQUIRE(f.broker.now().wall - f.stats(partition).completed <= 20'000);
  }
  REQUIRE(f.bytes_read() <= 6 * std::uint64_t{8'100'000});
}

TEST_CASE("the scrubber stays within its budget, and an interval of 0 stops it") {
  ScrubbingNode hurried("1000", "200000");
  hurried.broker.pass(seconds(20));
  REQUIRE(hurried.bytes_read() >= 3'000'000);
  REQUIRE(hurried.bytes_read() <= 4'000'000 + storage::kScrubStepBytes);
  ScrubbingNode off("0", "200000");
  off.broker.pass(seconds(20));
  REQUIRE(off.bytes_read() == 0);
}

TEST_CASE("the only replica reports its corruption, and other partitions are still scrubbed") {
  ScrubbingNode f("2000", "100000000");
  const std::string file = "/data/t-0/00000000000000000000.log";
  REQUIRE(f.broker.disk().flip_bit(file, 150'000, 3));
  f.broker.pass(seconds(10));
  REQUIRE(f.stats(0).damage.starts_with(file));
  REQUIRE(f.stats(0).waits_for_repair);
  REQUIRE(f.stats(1).damage.empty());
  REQUIRE(f.stats(1).completed - f.stats(0).completed > 5'000);
  REQUIRE(f.broker.shard(0).counters().damage_found == 1);
}

}  // namespace
}  // namespace millrace::broker
