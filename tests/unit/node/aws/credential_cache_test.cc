#include "node/aws/credential_cache.h"

#include "tests/support/catch.h"

namespace millrace::node {

TEST_CASE("aws credentials: they are renewed at half of their lifetime, within bounds") {
  using std::chrono::seconds;
  const auto [expires_at_ms, previous, expected] = GENERATE(table<std::int64_t, int, int>(
      {{600'000, 0, 300}, {INT64_MAX, 0, 900}, {10, 0, 1}, {0, 0, 1}, {0, 4, 8}, {0, 900, 30}}));
  const aws::Credentials credentials{"id", "secret", "token", TimestampMs(expires_at_ms)};
  REQUIRE(credential_refresh_delay(credentials, seconds(previous), TimestampMs(0)) ==
          seconds(expected));
}

}  // namespace millrace::node
