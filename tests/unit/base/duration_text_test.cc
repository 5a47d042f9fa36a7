#include "base/duration_text.h"

#include "tests/support/catch.h"

namespace millrace {

TEST_CASE("a duration's text parses back") {
  using std::chrono::milliseconds;
  REQUIRE(duration_text(milliseconds(0)) == "0s");
  REQUIRE(duration_text(milliseconds(90'250)) == "1m30s250ms");
  for (const long long ms : {1LL, 999LL, 1'000LL, 61'001LL, 86'400'000LL, 90'061'001LL}) {
    REQUIRE(read_duration(duration_text(milliseconds(ms))) == milliseconds(ms));
  }
}

}  // namespace millrace
