#pragma once

#include <chrono>
#include <cstddef>

namespace millrace::inspect {

/// Of objects and arrays, in a record and in a schema.
inline constexpr int kNestingDepthMax = 100;

/// All but the memory apply to one key or value.
struct DecodeLimits {
  std::size_t input_bytes_max = 4 << 20;
  std::size_t json_bytes_max = 4 << 20;
  std::size_t memory_bytes_max = 128 << 20;  // what the child process may allocate
  std::chrono::milliseconds timeout{2000};   // of CPU time
};

}  // namespace millrace::inspect
