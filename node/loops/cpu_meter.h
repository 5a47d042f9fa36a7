#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include "base/clock.h"

namespace millrace::node {

/// Running totals of the CPU, at one moment.
struct CpuTotals {
  MonotonicTime at;
  Duration process_time{0};
  // Of all cores of the machine, in its ticks; 0 if they cannot be read.
  std::uint64_t machine_ticks = 0;
  std::uint64_t machine_free_ticks = 0;  // idle, or in processes of lowered priority

  /// `root` is put before the path of /proc/stat.
  static CpuTotals read(MonotonicTime now, const std::string& root = "");
};

/// A process that takes less of its cores is not short of CPU, however busy the machine is: the
/// kernel runs its threads first.
inline constexpr double kProcessShareMin = 0.08;

/// Returns how much of the CPU was in use between two readings, from 0 to about 1: of the machine,
/// or of the `cores` that the process may use if that is more. See also kProcessShareMin.
double cpu_utilization(const CpuTotals& before, const CpuTotals& after, std::size_t cores);

}  // namespace millrace::node
