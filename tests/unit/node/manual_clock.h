#pragma once

#include "base/clock.h"

namespace millrace::node {

/// A clock that moves only when the test moves it.
class ManualClock final : public Clock {
 public:
  [[nodiscard]] MonotonicTime now() const override { return MonotonicTime(elapsed); }
  [[nodiscard]] TimestampMs wall_now() const override { return wall; }
  Duration elapsed = std::chrono::hours(1);
  TimestampMs wall{0};
};

}  // namespace millrace::node
