#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

namespace millrace::node {

/// What this process may use of its machine.
struct MachineLimits {
  std::size_t cores = 1;
  std::uint64_t memory_bytes = INT64_MAX;
  friend bool operator==(const MachineLimits&, const MachineLimits&) = default;
};

/// Returns the cores of the CPU set and the machine's memory, lowered by lower_to_cgroups().
MachineLimits read_machine_limits();

/// Applies the CPU quota, rounded up, and the memory limit of the process's cgroups (v1 and v2) and
/// of their ancestors. `root` is put before every path. A file that is missing or has no number
/// sets no limit.
MachineLimits lower_to_cgroups(MachineLimits limits, const std::string& root = "");

}  // namespace millrace::node
