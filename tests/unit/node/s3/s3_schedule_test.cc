#include "node/s3/s3_schedule.h"

#include <vector>

#include "tests/support/catch.h"

namespace millrace::node {
namespace {

std::vector<S3Schedule::Id> take_all_due(S3Schedule& schedule) {
  std::vector<S3Schedule::Id> ids;
  while (const auto id = schedule.take_due({})) ids.push_back(*id);
  return ids;
}

}  // namespace

TEST_CASE("s3 schedule: one overload halves the concurrency once, and it grows back") {
  S3Schedule schedule(Random(1));
  for (S3Schedule::Id id = 0; id < 3'000; ++id) schedule.add(id, MonotonicTime::max(), {});
  for (const std::size_t expected : {64, 32, 16, 8, 4, 2, 1, 1}) {
    const auto ids = take_all_due(schedule);
    REQUIRE(ids.size() == expected);
    REQUIRE(schedule.next_event() == MonotonicTime::max());
    for (const auto id : ids) schedule.retry(id, /*is_throttled=*/true, {});
  }
  for (std::size_t round = 1; round < 70; ++round) {
    const auto ids = take_all_due(schedule);
    REQUIRE(ids.size() == std::min(round, S3Schedule::kConcurrencyMax));
    for (const auto id : ids) schedule.complete(id);
  }
}

TEST_CASE("s3 schedule: the backoff doubles up to its limit, until the deadline") {
  S3Schedule schedule(Random(1));
  MonotonicTime now;
  const MonotonicTime deadline = now + std::chrono::minutes(5);
  schedule.add(7, deadline, now);
  for (Duration backoff = S3Schedule::kFirstBackoff; now < deadline;
       backoff = std::min(2 * backoff, S3Schedule::kBackoffMax)) {
    REQUIRE(schedule.take_due(now).value() == 7);
    REQUIRE_FALSE(schedule.take_expired(deadline).has_value());
    schedule.retry(7, /*is_throttled=*/false, now);
    REQUIRE_FALSE(schedule.take_due(now + backoff / 2 - Duration(1)).has_value());
    REQUIRE(schedule.next_event() <= std::min(now + backoff, deadline));
    now = schedule.next_event();
  }
  REQUIRE(schedule.take_expired(now).value() == 7);
  REQUIRE(schedule.concurrency() == S3Schedule::kConcurrencyMax);
}

}  // namespace millrace::node
