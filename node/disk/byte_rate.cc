#include "node/disk/byte_rate.h"

#include <algorithm>
#include <chrono>

namespace millrace::node {

Duration ByteRate::spend(std::uint64_t bytes, MonotonicTime now) {
  const std::chrono::duration<double> cost(static_cast<double>(bytes) / bytes_per_second_);
  free_at_ = std::max(free_at_, now) + std::chrono::duration_cast<Duration>(cost);
  return free_at_ - now;
}

}  // namespace millrace::node
