#include "base/duration_histogram.h"

#include <algorithm>
#include <cmath>
#include <vector>

#include "base/random.h"
#include "tests/support/catch.h"

namespace millrace {

TEST_CASE("quantiles of merged histograms are near those of the sorted durations") {
  Random random(7);
  std::array<DurationHistogram, 2> parts;
  std::vector<double> sorted_ms;
  for (std::size_t i = 0; i < 1024; ++i) {
    const auto us = random.between(0, std::int64_t{1} << random.below(33));
    parts[i % 2].add(std::chrono::microseconds(us), {});
    sorted_ms.push_back(static_cast<double>(us) / 1000);
  }
  std::sort(sorted_ms.begin(), sorted_ms.end());
  parts[0].merge(parts[1]);
  REQUIRE(parts[0].count() == 1024);
  for (std::size_t rank = 1; rank <= 1024; ++rank) {
    const double exact = sorted_ms[rank - 1];
    REQUIRE(std::abs(parts[0].quantile_ms(static_cast<double>(rank) / 1024, {}).value_or(-1) -
                     exact) <= std::max(0.001, 0.07 * exact));
  }
}

TEST_CASE("quantiles forget after two minutes, count and sum never") {
  const auto at = [](int minute) { return MonotonicTime(std::chrono::minutes(minute)); };
  DurationHistogram old;
  old.add(std::chrono::hours(100), at(0));
  REQUIRE(old.quantile_ms(1, at(1)) > 4 * 3'600'000);
  REQUIRE_FALSE(old.quantile_ms(1, at(2)));
  DurationHistogram recent;
  recent.add(std::chrono::milliseconds(1), at(2));
  recent.merge(old);
  REQUIRE(recent.quantile_ms(1, at(2)).value_or(9) < 1.1);
  REQUIRE(recent.sum_ms() == 360'000'001);
}

}  // namespace millrace
