#include "node/traffic/zone_traffic_meter.h"

#include "tests/support/catch.h"

namespace millrace::node {
namespace {

TEST_CASE("zone traffic: rates follow the last minute, and clients are limited") {
  ZoneTrafficMeter meter;
  MonotonicTime now(std::chrono::hours(1));
  for (int second = 0; second < 100; ++second, now += std::chrono::seconds(1)) {
    ZoneTrafficTables bytes{{{"t", {{64}}}}, {}};
    for (int i = 0; i < 300; ++i)
      bytes.clients[{std::to_string(second), std::to_string(i)}] = {{1}};
    meter.add(bytes, now);
  }
  REQUIRE(std::lround(meter.rates(now).topics.at("t").total()) == 64);
  REQUIRE(meter.rates(now).clients.size() == 2 * ZoneTrafficTables::kClientsMax);
  REQUIRE(meter.rates(now + 2 * ZoneTrafficMeter::kInterval).topics.empty());
}

}  // namespace

}  // namespace millrace::node
