#pragma once

#include <algorithm>
#include <atomic>
#include <cstdint>

#include "base/clock.h"

namespace millrace {

/// Paces transfers that several threads begin: each one delays the next by the time that its bytes
/// take. Any thread.
class SharedRate {
 public:
  void set_limit(std::int64_t bytes_per_second) {
    if (limit_.exchange(bytes_per_second) != bytes_per_second) next_ = MonotonicTime::min();
  }
  [[nodiscard]] bool allows(MonotonicTime now) const { return now >= next_.load(); }
  void charge(std::uint64_t bytes, MonotonicTime now) {
    constexpr Duration kBurstTime = std::chrono::seconds(1);
    const auto cost = std::chrono::duration_cast<Duration>(
        std::chrono::duration<double>(static_cast<double>(bytes) / static_cast<double>(limit_)));
    MonotonicTime next = next_;
    while (!next_.compare_exchange_weak(next, std::max(next, now - kBurstTime) + cost)) {
    }
  }

 private:
  std::atomic<std::int64_t> limit_ = INT64_MAX;
  std::atomic<MonotonicTime> next_ = MonotonicTime::min();
};

}  // namespace millrace
