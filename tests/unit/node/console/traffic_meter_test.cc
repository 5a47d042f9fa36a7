#include "node/console/traffic_meter.h"

#include "tests/support/catch.h"

namespace millrace::node {

TEST_CASE("traffic meter: rates are differences over all shards, also after a topic is recreated") {
  const auto at = [](int seconds) { return MonotonicTime(std::chrono::seconds(seconds)); };
  TrafficMeter meter(at(0));
  ShardTraffic shard{{{"busy", {.bytes_in = 500}}, {"idle", {.bytes_out = 50}}}};
  shard.produce_times.add(std::chrono::milliseconds(4), at(1));
  const HistoryPoint first = meter.observe({shard, shard}, at(5));
  REQUIRE(first.bytes_in == 1'000);
  REQUIRE(first.ack_sum_ms / first.acks == 4);
  REQUIRE(first.ack_p99_ms == Approx(4).epsilon(0.07));
  REQUIRE(meter.by_topic().at("busy").bytes_in == 200);

  ShardTraffic recreated = shard;
  recreated.topics[""] = shard.topics["busy"];
  recreated.topics["busy"] = {.bytes_in = 20};
  const HistoryPoint second = meter.observe({shard, recreated}, at(15));
  REQUIRE(second == HistoryPoint{.seconds = 10, .bytes_in = 20});
  REQUIRE(meter.by_topic() == std::map<std::string, Traffic>{{"busy", {.bytes_in = 2}}});
}

}  // namespace millrace::node
