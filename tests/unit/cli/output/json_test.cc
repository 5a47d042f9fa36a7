#include "cli/output/json.h"

#include "tests/support/catch.h"

namespace millrace::cli {

TEST_CASE("JSON may be nested up to the depth limit") {
  const auto nested = [](std::size_t depth) {
    return "{\"a\":" + std::string(depth - 1, '[') + std::string(depth - 1, ']') + "}";
  };
  REQUIRE_FALSE(is_too_deep(nested(kJsonDepthMax)));
  REQUIRE(is_too_deep(nested(kJsonDepthMax + 1)));
}

TEST_CASE("brackets in JSON strings do not count as nesting") {
  const std::string brackets(kJsonDepthMax + 1, '[');
  REQUIRE_FALSE(is_too_deep(R"(["\")" + brackets + R"("])"));
  REQUIRE(is_too_deep(R"(["\\",)" + brackets));
}

}  // namespace millrace::cli
