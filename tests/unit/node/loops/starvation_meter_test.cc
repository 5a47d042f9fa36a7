#include "node/loops/starvation_meter.h"

#include <vector>

#include "tests/support/catch.h"

namespace millrace::node {
namespace {

TEST_CASE("starvation meter: only repeated waits for the CPU count") {
  using std::chrono::milliseconds;
  const auto [what, gaps, cpu_ms, running_ms, expected_ms] =
      GENERATE(table<const char*, std::vector<int>, int, int, int>({
          {"on time", {50, 50, 50}, 1, 10, 0},
          {"paused once", {50, 4000}, 1, 10, 0},
          {"blocked right now", {50, 50}, 1, 4000, 0},
          {"busy", {900, 900}, 400, 10, 0},
          {"starved", {700, 900}, 5, 10, 700},
          {"starved, and late again", {50, 900}, 5, 600, 600},
          {"paused, and late once", {4000, 200, 50}, 1, 10, 0},
          {"throttled in every period", std::vector(40, 100), 1, 10, 0},
          {"late now and then", {200, 50, 200, 100, 400, 50}, 1, 10, 0},
          {"mostly late", {300, 50, 300, 100, 600, 300, 50, 300, 100, 300, 50}, 1, 10, 300},
          {"recovered", {900, 900, 50}, 5, 10, 0},
          {"paused twice, and recovered",
           {1600, 100, 1600, 100, 100, 100, 100, 100, 100, 100},
           1,
           10,
           0},
      }));
  INFO(what);
  StarvationMeter meter;
  MonotonicTime now;
  Duration cpu(0);
  meter.on_tick(now, cpu);
  for (const int gap : gaps) meter.on_tick(now += milliseconds(gap), cpu += milliseconds(cpu_ms));
  REQUIRE(meter.delay(now + milliseconds(running_ms)).starved == milliseconds(expected_ms));
}

TEST_CASE("starvation meter: a loop that is nearly starved reports its delay to the other nodes") {
  constexpr std::chrono::milliseconds kGap(200);
  StarvationMeter meter;
  MonotonicTime now;
  for (int i = 0; i <= 8; ++i) meter.on_tick(now += kGap, Duration(0));
  REQUIRE(meter.delay(now).starved == Duration(0));
  REQUIRE(meter.delay(now).reported == kGap);
}

}  // namespace
}  // namespace millrace::node
