#pragma once

#include <algorithm>

#include "base/clock.h"
#include "base/random.h"

namespace millrace {

/// A delay that doubles with each use, from `first` up to `max`. A value type without a clock.
class Backoff {
 public:
  constexpr Backoff(Duration first, Duration max) : first_(first), max_(max) {}

  Duration next() {
    last_ = std::min(std::max(2 * last_, first_), max_);
    return last_;
  }
  /// Between half of next() and all of it, so that callers who failed together retry apart.
  Duration next_with_jitter(Random& random) {
    const Duration delay = next();
    return Duration(random.between(delay.count() / 2, delay.count()));
  }
  void reset() { last_ = Duration(0); }

  /// The last result of next(); zero before the first one, and after reset().
  [[nodiscard]] Duration last() const { return last_; }

 private:
  Duration first_;
  Duration max_;
  Duration last_{0};
};

}  // namespace millrace
