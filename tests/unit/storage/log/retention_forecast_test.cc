#include "storage/log/retention_forecast.h"

#include <cmath>

#include "tests/support/catch.h"
#include "tests/support/log_driver.h"

namespace millrace::storage {

using sim::LogDriver;

TEST_CASE("retention by time deletes a record when the forecast said") {
  for (const Offset read_end : {Offset(0), Offset(INT64_MAX)}) {
    LogDriver driver(
        {.segment_bytes = 100, .retention_ms = 1'000, .retention_groups_max_ms = 5'000});
    for (const int timestamp : {1'000, 1'500, 1'200, 1'900}) driver.put({.timestamp = timestamp});
    Log& log = driver.log();
    const TimestampMs now(2'000);
    const auto forecast =
        forecast_record(log.segments(), log.config(), Offset(2), {now, 0, read_end});
    REQUIRE(forecast.written_by == TimestampMs(1'200));
    REQUIRE(forecast.deleted_by_size_in_ms == kNeverMs);
    log.apply_retention(now + forecast.deleted_by_time_in_ms, Offset(4), read_end);
    REQUIRE(log.log_start() <= Offset(2));
    log.apply_retention(now + forecast.deleted_by_time_in_ms + 1, Offset(4), read_end);
    REQUIRE(log.log_start() == Offset(3));
  }
}

TEST_CASE("retention by size deletes a record when the forecast said") {
  LogDriver driver({.segment_bytes = 100, .retention_ms = INT64_MAX, .retention_bytes = 1'000});
  driver.put();
  Log& log = driver.log();
  const auto one_batch_a_second = static_cast<double>(log.segments().bytes());
  driver.put();
  REQUIRE(forecast_record(log.segments(), log.config(), Offset(0), {}).deleted_by_size_in_ms ==
          kNeverMs);
  REQUIRE(forecast_record(log.segments(), log.config(), Offset(2), {}) == RecordForecast());
  const auto forecast = forecast_record(log.segments(), log.config(), Offset(0),
                                        {TimestampMs(0), one_batch_a_second});
  REQUIRE(forecast.deleted_by_time_in_ms == kNeverMs);
  std::int64_t seconds = 0;
  for (; !log.apply_retention(TimestampMs(0), log.log_end()); ++seconds) driver.put();
  REQUIRE(seconds == (forecast.deleted_by_size_in_ms + 999) / 1000);
}

TEST_CASE("without its index a record's time lies between those of its segment's ends") {
  const LogSegment segment{
      .files = std::make_shared<SegmentFiles>(SegmentFiles{"", Offset(100), nullptr}),
      .end_offset = Offset(111),
      .first_timestamp = TimestampMs(1'000),
      .max_timestamp = TimestampMs(2'000)};
  for (const int place : {0, 3, 10})
    REQUIRE(forecast_record({&segment, 1}, {}, Offset(100 + place), {}).written_by ==
            TimestampMs(1'000 + 100 * place));
}

TEST_CASE("a log stops growing one segment above its tighter retention") {
  LogConfig config{.segment_bytes = 100, .retention_ms = 60'000};
  REQUIRE(steady_log_bytes(config, 10) == 700);
  config.retention_bytes = 200;
  REQUIRE(steady_log_bytes(config, 10) == 300);
  config.retention_groups = {"slow"};
  REQUIRE(std::isinf(steady_log_bytes(config, 10)));
}

}  // namespace millrace::storage
