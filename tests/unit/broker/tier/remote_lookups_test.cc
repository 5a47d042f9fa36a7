#include "tests/support/catch.h"
#include "tests/unit/broker/tier/tiered_node.h"

namespace millrace::broker {

namespace {

TEST_CASE("tier: lookups by time agree with an untiered twin, for shuffled timestamps") {
  TieredNode node({}, 640);
  Random random(GENERATE(1U, 2U));
  for (int batch = 0; batch < 500; ++batch) {
    node.write(1, {.records = 3,
                   .timestamp = 1000 + 10 * batch + random.between(0, 900),
                   .timestamp_step = 7});
    if (batch == 490) node.wait(12);
  }
  REQUIRE(node.offset(-4) == 1473);
  REQUIRE(node.offset(-3) == node.offset(-3, "twin"));
  for (std::int64_t timestamp = 0; timestamp < 7100; timestamp += 23)
    REQUIRE(node.offset(timestamp) == node.offset(timestamp, "twin"));
}

}  // namespace

}  // namespace millrace::broker
