#include "node/loops/cpu_meter.h"

#include <algorithm>
#include <array>
#include <ctime>
#include <fstream>
#include <numeric>

namespace millrace::node {

CpuTotals CpuTotals::read(MonotonicTime now, const std::string& root) {
  timespec used{};
  clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &used);
  CpuTotals totals{now, std::chrono::seconds(used.tv_sec) + std::chrono::nanoseconds(used.tv_nsec)};
  // The first line has: cpu user nice system idle iowait irq softirq steal
  std::ifstream file(root + "/proc/stat");
  std::string name;
  std::array<std::uint64_t, 8> ticks{};
  file >> name;
  for (std::uint64_t& each : ticks) file >> each;
  if (!file || name != "cpu") return totals;
  totals.machine_ticks = std::reduce(ticks.begin(), ticks.end());
  totals.machine_free_ticks = ticks[1] + ticks[3] + ticks[4];
  return totals;
}

double cpu_utilization(const CpuTotals& before, const CpuTotals& after, std::size_t cores) {
  if (after.at <= before.at) return 0;
  const double of_process =
      std::chrono::duration<double>(after.process_time - before.process_time) /
      (after.at - before.at) / static_cast<double>(cores);
  if (of_process < kProcessShareMin) return of_process;
  if (before.machine_ticks == 0 || after.machine_ticks <= before.machine_ticks) return of_process;
  // The kernel's iowait may decrease.
  const double free_ticks = static_cast<double>(after.machine_free_ticks) -
                            static_cast<double>(before.machine_free_ticks);
  const auto all_ticks = static_cast<double>(after.machine_ticks - before.machine_ticks);
  return std::max(of_process, 1 - free_ticks / all_ticks);
}

}  // namespace millrace::node
