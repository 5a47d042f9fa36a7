#include "base/host_port.h"

#include "tests/support/catch.h"

namespace millrace {

TEST_CASE("HOST:PORT is parsed and printed again") {
  for (const char* text : {"a:9092", ":0", "[::1]:65535"})
    REQUIRE(to_string(parse_host_port(text).value()) == text);
  REQUIRE(parse_host_port("[::1]:1").value() == HostPort{"::1", 1});
  REQUIRE_OK(parse_host_port(std::string(253, 'a') + ":1"));
}

TEST_CASE("an invalid HOST:PORT is refused") {
  for (const char* text : {"", "a", "a:", "a:x", "a:65536", "::1:9092", "a b:1"}) {
    CAPTURE(text);
    REQUIRE_ERROR(parse_host_port(text), ErrorCode::kInvalidConfig);
  }
  REQUIRE_ERROR(parse_host_port(std::string(254, 'a') + ":1"), ErrorCode::kInvalidConfig);
}

}  // namespace millrace
