#pragma once

#include <optional>

#include "base/clock.h"

namespace millrace {

/// How fast a counter has grown lately: a mean in which what is `memory` old weighs 1/e. A value;
/// it may be told at any intervals.
class RecentRate {
 public:
  explicit RecentRate(Duration memory) : memory_(memory) {}

  /// Requires: neither goes back.
  void observe(double total, MonotonicTime now);
  /// 0 until the second observation.
  [[nodiscard]] double per_second() const { return weight_ > 0 ? weighted_ / weight_ : 0; }

 private:
  Duration memory_;
  std::optional<MonotonicTime> observed_at_;
  double total_ = 0;
  double weighted_ = 0;
  double weight_ = 0;  // below 1 at first: the time before the first observation does not count
};

}  // namespace millrace
