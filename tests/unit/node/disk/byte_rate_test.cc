#include "node/disk/byte_rate.h"

#include "tests/support/catch.h"

namespace millrace::node {
namespace {

using std::chrono::milliseconds;

TEST_CASE("a byte rate throttles, and an idle period earns no credit") {
  const MonotonicTime begin = MonotonicTime() + std::chrono::hours(1);
  ByteRate rate(1'000);
  REQUIRE(rate.spend(100, begin) == milliseconds(100));
  REQUIRE(rate.spend(100, begin) == milliseconds(200));
  REQUIRE(rate.spend(100, begin + milliseconds(200)) == milliseconds(100));
  REQUIRE(rate.spend(500, begin + std::chrono::minutes(1)) == milliseconds(500));
  ByteRate free(1.7976931348623157E308);  // Kafka's value for "no limit"
  REQUIRE(free.spend(1 << 30, begin) == Duration(0));
}

}  // namespace
}  // namespace millrace::node
