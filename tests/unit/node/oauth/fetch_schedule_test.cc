#include "node/oauth/fetch_schedule.h"

#include "tests/support/catch.h"

namespace millrace::node {
namespace {

using namespace std::chrono_literals;

const MonotonicTime kStart(1h);
const ProviderOptions kOptions{.keys_url = "file:///keys", .retry_backoff = 3s};

TEST_CASE("key fetches: the wait doubles after each failure, up to its limit") {
  KeyFetchSchedule schedule(kOptions);
  REQUIRE(schedule.next_fetch() <= kStart);
  for (const Duration wait : {3s, 6s, 10s, 10s}) {
    schedule.on_fetched(false, kStart);
    REQUIRE(schedule.next_fetch() == kStart + wait);
  }
  schedule.on_fetched(true, kStart);
  REQUIRE(schedule.next_fetch() == kStart + 1h);
}

TEST_CASE("key fetches: unknown key ids cause one fetch a second, and each one a minute") {
  KeyFetchSchedule schedule(kOptions);
  schedule.on_fetched(true, kStart);
  schedule.on_key_missing("a", kStart);
  REQUIRE_FALSE(schedule.request_fetch("a", kStart + 59s));
  REQUIRE(schedule.next_fetch() == kStart + 1h);
  REQUIRE(schedule.request_fetch("b", kStart));
  REQUIRE(schedule.next_fetch() == kStart + kKeyFetchIntervalMin);
  REQUIRE(schedule.request_fetch("a", kStart + 60s));
}

TEST_CASE("key fetches: the memory of missing key ids is bounded") {
  KeyFetchSchedule schedule(kOptions);
  for (std::size_t i = 0; i <= kMissingKeysMax; ++i)
    schedule.on_key_missing(std::to_string(i), kStart);
  REQUIRE_FALSE(schedule.request_fetch("0", kStart));
  REQUIRE(schedule.request_fetch(std::to_string(kMissingKeysMax), kStart));
}

}  // namespace
}  // namespace millrace::node
