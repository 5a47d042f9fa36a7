#pragma once

#include <algorithm>
#include <array>
#include <deque>
#include <optional>

#include "base/clock.h"
#include "node/loops/mutex.h"

namespace millrace::node {

/// The typical time for which a loop waits for the CPU.
struct CpuDelay {
  Duration starved{0};  // 0 unless the loop is starved
  /// For the other nodes; also set if the loop is nearly starved. Otherwise one of several nodes on
  /// a busy machine would seem far slower than the rest.
  Duration reported{0};

  /// The delay of a node that has both loops.
  [[nodiscard]] CpuDelay with(const CpuDelay& other) const {
    return {std::max(starved, other.starved), std::max(reported, other.reported)};
  }
};

/// Measures how long a loop that ticks about every 50 ms has to wait for the CPU. A loop that is
/// late because of its own work is not starved, and neither is one that was paused once.
///
/// The loop's thread calls on_tick(); any thread may call delay().
class StarvationMeter {
 public:
  /// A time between two ticks counts as a gap if it is longer than one period of a CPU quota, ...
  static constexpr Duration kGapMin = std::chrono::milliseconds(140);
  /// ... and the thread ran for at most one of so many parts of it.
  static constexpr int kGapPerCpuTime = 5;
  /// The loop is starved after two gaps of this length in a row, ...
  static constexpr Duration kLongGap = std::chrono::milliseconds(250);
  /// ... or if the gaps of the last kWindow, without the longest one, add up to kLostTimeMin.
  static constexpr Duration kWindow = std::chrono::seconds(4);
  static constexpr Duration kLostTimeMin = std::chrono::milliseconds(1'500);
  /// The loop has recovered after this time without a gap.
  static constexpr Duration kRecoveryTime = std::chrono::milliseconds(700);

  /// `cpu_time`: what the thread has used since it began.
  void on_tick(MonotonicTime now, Duration cpu_time);
  [[nodiscard]] CpuDelay delay(MonotonicTime now) const;

 private:
  struct Gap {
    MonotonicTime end;
    Duration length;
  };

  [[nodiscard]] Duration delay_in_a_row(MonotonicTime now) const
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  [[nodiscard]] Duration delay_in_window(Duration lost_time_min) const
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  mutable Mutex mutex_;
  std::optional<MonotonicTime> last_tick_ ABSL_GUARDED_BY(mutex_);
  Duration cpu_time_ ABSL_GUARDED_BY(mutex_){0};
  /// The newest first; 0 if the time was no gap.
  std::array<Duration, 2> last_two_ ABSL_GUARDED_BY(mutex_){};
  std::deque<Gap> window_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace millrace::node
