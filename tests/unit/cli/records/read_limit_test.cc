#include "cli/records/read_limit.h"

#include "tests/support/catch.h"

namespace millrace::cli {

TEST_CASE("--until takes the present and a duration from now") {
  const TimestampMs now(10'000);
  REQUIRE(parse_read_limit("@now", now).value().time == now);
  REQUIRE(parse_read_limit("@+2s", now).value().time == TimestampMs(12'000));
  REQUIRE(parse_read_limit("@-2s", now).value().time == TimestampMs(8'000));
  for (const char* text : {"now", "+2s", "@+", "@+2", "@+-2s", "@+99999999999999d"}) {
    CAPTURE(text);
    REQUIRE_FALSE(parse_read_limit(text, now).has_value());
  }
}

}  // namespace millrace::cli
