#include "base/recent_rate.h"

#include <cmath>

#include "tests/support/catch.h"

namespace millrace {

TEST_CASE("a steady rate is right from the second observation on, and fades when it ends") {
  const auto at = [](int second) { return MonotonicTime(std::chrono::seconds(second)); };
  RecentRate rate(std::chrono::seconds(60));
  rate.observe(500, at(0));
  REQUIRE(rate.per_second() == 0);
  for (const int second : {1, 1, 7, 100, 3000}) {
    rate.observe(500 + 20 * second, at(second));
    REQUIRE(std::abs(rate.per_second() - 20) < 1e-9);
  }
  rate.observe(60'500, at(3060));
  REQUIRE(std::abs(rate.per_second() - 20 / std::exp(1.0)) < 1e-6);
}

}  // namespace millrace
