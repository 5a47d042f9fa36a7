#include "security/scram_message.h"

#include "tests/support/catch.h"

namespace millrace {

TEST_CASE("the attributes of a SCRAM message are read in order") {
  std::string_view message = "n,,r=a=b,i=";
  REQUIRE(take_scram_attribute(message) == "n");
  REQUIRE(take_scram_attribute(message).empty());
  REQUIRE_FALSE(take_scram_value(message, 's').has_value());
  REQUIRE(take_scram_value(message, 'r') == "a=b");
  REQUIRE(take_scram_value(message, 'i') == "");
  REQUIRE(take_scram_attribute(message).empty());
}

TEST_CASE("commas and equals signs in a SCRAM user name are escaped") {
  REQUIRE(escape_scram_name("a,b=2C") == "a=2Cb=3D2C");
  REQUIRE(unescape_scram_name("a=2Cb=3D2C") == "a,b=2C");
  for (const char* invalid : {"", "a=", "a=2c", "=41"})
    REQUIRE_FALSE(unescape_scram_name(invalid).has_value());
}

}  // namespace millrace
