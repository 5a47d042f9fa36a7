#pragma once

#include <array>
#include <optional>

#include "base/clock.h"
#include "node/loops/mutex.h"

namespace millrace::node {

/// Measures how long a loop that ticks about every 50 ms has to wait for the CPU. A loop that is
/// late because of its own work is not starved, and neither is one that was paused once.
///
/// The loop's thread calls on_tick(); any thread may call delay().
class StarvationMeter {
 public:
  /// A shorter time between two ticks does not count, ...
  static constexpr Duration kGapMin = std::chrono::milliseconds(250);
  /// ... and neither does one in which the thread ran for more than one of so many parts.
  static constexpr int kGapPerCpuTime = 5;

  /// `cpu_time`: what the thread has used since it began.
  void on_tick(MonotonicTime now, Duration cpu_time);
  /// The shorter of two long gaps in a row, or 0 if the loop is not starved.
  [[nodiscard]] Duration delay(MonotonicTime now) const;

 private:
  mutable Mutex mutex_;
  std::optional<MonotonicTime> last_tick_ ABSL_GUARDED_BY(mutex_);
  Duration cpu_time_ ABSL_GUARDED_BY(mutex_){0};
  std::array<Duration, 2> gaps_
      ABSL_GUARDED_BY(mutex_){};  // the newest first; 0 if it did not count
};

}  // namespace millrace::node
