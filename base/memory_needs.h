#pragma once

#include <algorithm>
#include <cstdint>

namespace millrace {

/// The smallest millrace.memory.bytes.
inline constexpr std::uint64_t kNodeMemoryBytesMin = 128 << 20;

/// The smallest memory limit for a node with so many replicas. The budgets take most of any limit,
/// so each replica needs several times what it holds itself.
constexpr std::uint64_t needed_memory_bytes(std::uint64_t replicas) {
  constexpr std::uint64_t kBytesPerReplica = 64 << 10;
  return std::max(kNodeMemoryBytesMin, kNodeMemoryBytesMin / 2 + replicas * kBytesPerReplica);
}

}  // namespace millrace
