#include "node/loops/cpu_meter.h"

#include <cmath>
#include <filesystem>
#include <fstream>

#include "tests/support/catch.h"
#include "tests/unit/node/temporary_directory.h"

namespace millrace::node {
namespace {

using std::chrono::milliseconds;

CpuTotals totals_with(const std::string& stat) {
  const TemporaryDirectory root;
  std::filesystem::create_directory(root.path() + "/proc");
  std::ofstream(root.path() + "/proc/stat") << stat;
  return CpuTotals::read({}, root.path());
}

/// For one second, in which the machine has `ticks`.
long percent_of_two_cores(milliseconds process_time, std::uint64_t ticks,
                          std::uint64_t free_ticks) {
  const CpuTotals before{{}, milliseconds(500), 1'000, 300};
  const CpuTotals after{before.at + milliseconds(1'000), before.process_time + process_time,
                        before.machine_ticks + ticks, before.machine_free_ticks + free_ticks};
  return std::lround(100 * cpu_utilization(before, after, 2));
}

TEST_CASE("cpu meter: idle time, iowait and niced processes count as free") {
  const CpuTotals totals = totals_with("cpu  1 2 4 8 16 32 64 128 256 512\ncpu0 1 1 1 1 1 1 1 1\n");
  REQUIRE(totals.machine_ticks == 255);
  REQUIRE(totals.machine_free_ticks == 26);
  REQUIRE(totals.process_time > Duration(0));
  REQUIRE(totals_with("cpu 1 2 3").machine_ticks == 0);
}

TEST_CASE("cpu meter: the busier of the machine and the cores of the process counts") {
  REQUIRE(percent_of_two_cores(milliseconds(600), 200, 20) == 90);
  REQUIRE(percent_of_two_cores(milliseconds(1'900), 6'400, 6'000) == 95);
  REQUIRE(percent_of_two_cores(milliseconds(600), 0, 0) == 30);
}

TEST_CASE("cpu meter: a nearly idle process has room on a busy machine") {
  REQUIRE(percent_of_two_cores(milliseconds(100), 200, 0) == 5);
}

}  // namespace
}  // namespace millrace::node
