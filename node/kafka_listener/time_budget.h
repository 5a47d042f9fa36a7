#pragma once

#include <algorithm>
#include <chrono>

#include "base/clock.h"

namespace millrace::node {

/// Limits one kind of work to a part of a loop's time, in slices so short that appends and
/// replication hardly wait for it. A value without a clock.
class TimeBudget {
 public:
  /// The work may run for this long without a pause, and finish the step that it has begun.
  static constexpr Duration kSlice = std::chrono::milliseconds(2);
  /// A longer step has usually waited for the CPU, so it counts as this long.
  static constexpr Duration kDebtMax = std::chrono::milliseconds(5);

  /// The work gets one of `parts` equal parts of the time. Requires: at least 2.
  explicit TimeBudget(int parts) : pause_per_work_(parts - 1) {}

  [[nodiscard]] bool has_time(MonotonicTime now) const { return credit_at(now) > Duration(0); }
  /// The work has run from `began` until `now`.
  void charge(MonotonicTime began, MonotonicTime now) {
    credit_ = std::max(credit_at(began) - (now - began), -kDebtMax);
    as_of_ = now;
  }

 private:
  [[nodiscard]] Duration credit_at(MonotonicTime now) const {
    return std::min(credit_ + (now - as_of_) / pause_per_work_, kSlice);
  }

  int pause_per_work_;
  Duration credit_ = kSlice;
  MonotonicTime as_of_{};
};

}  // namespace millrace::node
