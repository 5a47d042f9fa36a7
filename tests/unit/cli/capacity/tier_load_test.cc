#include "cli/capacity/tier_load.h"

#include <cmath>

#include "tests/support/catch.h"

namespace millrace::cli {

namespace {

constexpr Workload kTieredWeek{.bytes_per_second = 32 << 20,
                               .peak_bytes_per_second = 32 << 20,
                               .retained_bytes = 0x1p25 * 7 * 86'400,
                               .cold_groups = 1,
                               .is_tiered = true};

}  // namespace

TEST_CASE("each partition uploads every 32 MiB, and at least once in an interval") {
  Workload load = kTieredWeek;
  REQUIRE(tier_load(load).puts_per_second == 2);
  load.partitions = 3000;
  REQUIRE(tier_load(load).puts_per_second == 20);
  load.local_retention_seconds = 30;
  REQUIRE(tier_load(load).puts_per_second == 200);
}

TEST_CASE("a new replica copies everything unless local retention deletes records") {
  Workload load = kTieredWeek;
  load.local_retention_seconds = GENERATE(0, 7 * 86'400);
  REQUIRE(tier_load(load).local_bytes == load.retained_bytes);
  REQUIRE(tier_load(load).rebuild_bytes == load.retained_bytes);
  REQUIRE(tier_load(load).gets_per_second == 0);
}

TEST_CASE("local retention keeps the peak hour, and a new replica copies only the tail") {
  Workload load = kTieredWeek;
  load.local_retention_seconds = 7200;
  load.peak_bytes_per_second *= 2;
  REQUIRE(tier_load(load).local_bytes == load.bytes_per_second * (7200 + 300 + 3600));
  REQUIRE(tier_load(load).rebuild_bytes == load.bytes_per_second * 300);
  REQUIRE(tier_load(load).gets_per_second == 4);
  load.partitions = 10;
  REQUIRE(std::lround(tier_load(load).rebuild_bytes) == 320 << 20);
}

}  // namespace millrace::cli
