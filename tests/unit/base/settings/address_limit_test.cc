#include "base/settings/address_limit.h"

#include "tests/support/catch.h"

namespace millrace {

TEST_CASE("a connection limit names an address in any spelling, or a host") {
  REQUIRE(parse_address_limit("10.0.0.1 : 5").value().address == "10.0.0.1");
  REQUIRE(parse_address_limit("10.0.0.1 : 5").value().connections_max == 5);
  for (const char* entry : {"[::1]:0", "::1:0"})
    REQUIRE(parse_address_limit(entry).value().address == "0:0:0:0:0:0:0:1");
  REQUIRE_FALSE(parse_address_limit("app.test:5").value().address);
}

TEST_CASE("a connection limit without a count is malformed") {
  for (const char* entry : {"", "10.0.0.1", "10.0.0.1:", "10.0.0.1:-1", "10.0.0.1:many", "[::1]"}) {
    INFO(entry);
    REQUIRE_FALSE(parse_address_limit(entry));
  }
}

}  // namespace millrace
