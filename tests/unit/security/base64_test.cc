#include "security/base64.h"

#include "tests/support/catch.h"

namespace millrace {

TEST_CASE("base64 survives a round trip") {
  const std::string bytes("\x00\xff\x10", 3);
  REQUIRE(to_base64(bytes) == "AP8Q");
  REQUIRE(from_base64("AP8Q") == bytes);
  REQUIRE_FALSE(from_base64("!").has_value());
}

TEST_CASE("base64 is written with padding, and read with or without it") {
  REQUIRE(to_base64("a") == "YQ==");
  REQUIRE(from_base64("YQ==") == "a");
  REQUIRE(from_base64("YQ") == "a");
}

}  // namespace millrace
