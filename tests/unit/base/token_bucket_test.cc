#include "base/token_bucket.h"

#include "tests/support/catch.h"

namespace millrace {
namespace {

using namespace std::chrono_literals;

const MonotonicTime kStart(1h);

TEST_CASE("token bucket: a burst passes at once, and the rest at the rate") {
  TokenBucket bucket(100, 2s);
  REQUIRE(bucket.is_full(kStart));
  REQUIRE(bucket.available(kStart) == 200);
  REQUIRE(bucket.spend(200, kStart) == 0s);
  REQUIRE(bucket.spend(50, kStart) == 500ms);
  REQUIRE(bucket.available(kStart) == -50);
  REQUIRE(bucket.debt(kStart + 200ms) == 300ms);
  REQUIRE_FALSE(bucket.is_full(kStart + 2s));
  REQUIRE(bucket.available(kStart + 1h) == 200);
}

TEST_CASE("token bucket: debts and refunds are bounded") {
  TokenBucket bucket(1e-300, 1s);
  REQUIRE(bucket.spend(1e300, kStart) == TokenBucket::kDebtMax);
  REQUIRE(bucket.spend(-1e300, kStart) == 0s);
  REQUIRE(bucket.is_full(kStart));
  REQUIRE(TokenBucket(1, 1s, 3s).spend(100, kStart) == 3s);
}

TEST_CASE("token bucket: a debt is paid at a new rate") {
  TokenBucket bucket(10, 0s);
  REQUIRE(bucket.spend(100, kStart) == 10s);
  bucket.set_rate(100, kStart + 5s);
  REQUIRE(bucket.debt(kStart + 5s) == 500ms);
}

}  // namespace
}  // namespace millrace
