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

TEST_CASE("a busy partition uploads every 32 MiB, and at least once in an interval") {
  Workload load = kTieredWeek;
  REQUIRE(tier_load(load).puts_per_second ==
          Approx(2.064).epsilon(0.001));  // with 1,382 listings in a sweep
  load.partitions = 3000;
  REQUIRE(tier_load(load).puts_per_second == Approx(20.64).epsilon(0.001));
}

TEST_CASE("quiet partitions share objects, and pay with GETs") {
  const Workload load{.bytes_per_second = 200'000,
                      .peak_bytes_per_second = 200'000,
                      .retained_bytes = 200'000.0 * 7 * 86'400,
                      .partitions = 2000,
                      .is_tiered = true};
  // In each interval: 24 shared objects, and a merge of one partition in 36.
  REQUIRE(tier_load(load).puts_per_second * 300 == Approx(24 + 2 * 2000 / 36.0).epsilon(0.05));
  REQUIRE(tier_load(load).gets_per_second * 300 == Approx(2 * 2000).epsilon(0.1));
}

TEST_CASE("a new replica copies everything unless local retention deletes records") {
  Workload load = kTieredWeek;
  load.local_retention_seconds = GENERATE(0, 7 * 86'400);
  REQUIRE(tier_load(load).local_bytes == load.retained_bytes);
  REQUIRE(tier_load(load).rebuild_bytes == load.retained_bytes);
  REQUIRE(tier_load(load).gets_per_second == Approx(1.875).epsilon(0.001));
}

TEST_CASE("local retention keeps the peak hour, and a new replica copies only the tail") {
  Workload load = kTieredWeek;
  load.local_retention_seconds = 7200;
  load.peak_bytes_per_second *= 2;
  REQUIRE(tier_load(load).local_bytes == load.bytes_per_second * (7200 + 300 + 3600));
  REQUIRE(tier_load(load).rebuild_bytes == load.bytes_per_second * 300);
  REQUIRE(tier_load(load).gets_per_second == Approx(1.875 + 5).epsilon(0.001));
  load.partitions = 10;
  REQUIRE(std::lround(tier_load(load).rebuild_bytes) == 320 << 20);
}

}  // namespace millrace::cli
