#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>

#include "base/clock.h"

namespace millrace {

/// Count and sum of all durations so far, and quantiles of those in the current and the previous
/// minute. A value without allocations or locks, so that each loop keeps its own on the path of
/// requests, and a scrape merges them.
class DurationHistogram {
 public:
  static constexpr Duration kPeriod = std::chrono::minutes(1);

  /// Requires: `now` never goes back.
  void add(Duration duration, MonotonicTime now);
  void merge(const DurationHistogram& other);

  [[nodiscard]] std::uint64_t count() const { return count_; }
  [[nodiscard]] double sum_ms() const { return sum_ms_; }
  /// Accurate to 7 % or 1 microsecond, for durations up to four hours. Returns nothing if no
  /// duration was added in the current or the previous minute.
  [[nodiscard]] std::optional<double> quantile_ms(double share, MonotonicTime now) const;

 private:
  static constexpr std::size_t kBuckets = 256;
  struct Period {
    std::int64_t number = -1;  // since the epoch of the clock
    std::array<std::uint32_t, kBuckets> counts{};
  };

  std::array<Period, 2> periods_;  // by number modulo 2
  std::uint64_t count_ = 0;
  double sum_ms_ = 0;
};

}  // namespace millrace
