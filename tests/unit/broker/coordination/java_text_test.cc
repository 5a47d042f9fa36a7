#include "broker/coordination/java_text.h"

#include <string_view>

#include "tests/support/catch.h"

namespace millrace::broker {
namespace {

TEST_CASE("text has the length and the hash that Java's String gives it") {
  struct Case {
    std::string_view text;
    std::size_t length;
    std::int32_t hash;
  };
  const Case one = GENERATE(values<Case>({{"", 0, 0},
                                          {"abc", 3, 96354},
                                          {"\u00e9", 1, 233},
                                          {"\u6f22\u5b57", 2, 31 * 0x6f22 + 0x5b57},
                                          {"\U0001F600", 2, 31 * 0xD83D + 0xDE00}}));
  REQUIRE(java_length(one.text) == one.length);
  REQUIRE(java_hash(one.text) == one.hash);
}

}  // namespace
}  // namespace millrace::broker
