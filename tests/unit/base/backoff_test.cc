#include "base/backoff.h"

#include <set>

#include "tests/support/catch.h"

namespace millrace {
namespace {

using std::chrono::seconds;

TEST_CASE("backoff: the delay doubles up to its limit, and starts over after a reset") {
  Backoff backoff(seconds(1), seconds(5));
  REQUIRE(backoff.last() == seconds(0));
  for (const int expected : {1, 2, 4, 5, 5}) {
    REQUIRE(backoff.next() == seconds(expected));
    REQUIRE(backoff.last() == seconds(expected));
  }
  backoff.reset();
  REQUIRE(backoff.next() == seconds(1));
}

TEST_CASE("backoff: a limit below the first delay applies at once") {
  REQUIRE(Backoff(seconds(9), seconds(2)).next() == seconds(2));
}

TEST_CASE("backoff: jitter takes up to half, and does not slow the doubling") {
  Random random(1);
  Backoff backoff(seconds(1), seconds(8));
  std::set<Duration> delays;
  for (int attempt = 0; attempt < 100; ++attempt) {
    const Duration longest = seconds(1 << std::min(attempt, 3));
    const Duration delay = backoff.next_with_jitter(random);
    REQUIRE(delay >= longest / 2);
    REQUIRE(delay <= longest);
    delays.insert(delay);
  }
  REQUIRE(delays.size() > 90);
}

}  // namespace
}  // namespace millrace
