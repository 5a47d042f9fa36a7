#include "node/writer/sync_meter.h"

#include "tests/support/catch.h"

namespace millrace::node {
namespace {

using std::chrono::milliseconds;

struct MeteredRounds {
  void round(int ms, std::uint64_t bytes = 0) {
    meter.begin_round(written += bytes, now);
    meter.end_round(now += milliseconds(ms));
  }
  [[nodiscard]] std::int64_t ms_after(int ms = 0) const {
    return meter.sync_time(now + milliseconds(ms)) / milliseconds(1);
  }

  SyncMeter meter;
  MonotonicTime now{std::chrono::seconds(100)};
  std::uint64_t written = 0;
};

TEST_CASE("the sync time rises with the third slow round and falls with the first fast one") {
  MeteredRounds f;
  REQUIRE(f.meter.sync_time(f.now).count() == 0);
  for (const int ms : {2, 500, 500}) f.round(ms);
  REQUIRE(f.ms_after() == 2);
  f.meter.begin_round(0, f.now);
  REQUIRE(f.ms_after(300) == 300);
  f.meter.end_round(f.now += milliseconds(600));
  REQUIRE(f.ms_after() == 500);
  REQUIRE(f.meter.sync_time(f.now + 2 * SyncMeter::kAgeMax).count() == 0);
  f.round(3);
  REQUIRE(f.ms_after() == 3);
}

TEST_CASE("the slowest round counts at once, and until three faster ones have followed") {
  MeteredRounds f;
  f.meter.begin_round(0, f.now);
  REQUIRE(f.meter.slowest_time(f.now + milliseconds(300)) == milliseconds(300));
  f.meter.end_round(f.now += milliseconds(2000));
  for (int i = 0; i < 3; ++i, f.round(2))
    REQUIRE(f.meter.slowest_time(f.now) == milliseconds(2000));
  REQUIRE(f.meter.slowest_time(f.now) == milliseconds(2));
}

TEST_CASE("large rounds are not slow ones, and a round that hangs counts alone") {
  MeteredRounds f;
  for (int i = 0; i < 3; ++i) f.round(400, 16'000'000);
  REQUIRE(f.meter.sync_time(f.now).count() == 1);
  f.meter.begin_round(f.written, f.now);
  REQUIRE(f.ms_after(900) == 0);
  REQUIRE(f.ms_after(2'000) == 2'000);
}

}  // namespace
}  // namespace millrace::node
