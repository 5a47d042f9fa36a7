#include "security/pem_text.h"

#include "tests/support/catch.h"

namespace millrace {

TEST_CASE("a truncated PEM block stays truncated") {
  REQUIRE(normalize_pem("-----BEGIN") == "");
  REQUIRE(normalize_pem("-----BEGIN X") == "-----BEGIN X");
  REQUIRE(normalize_pem("-----BEGIN X-----abc") == "-----BEGIN X-----");
}

TEST_CASE("PEM on one line is broken into lines, and comments are dropped") {
  const std::string block = "-----BEGIN X-----\nYWJj\n-----END X-----\n";
  REQUIRE(normalize_pem("-----BEGIN X----- YW Jj -----END X-----") == block);
  REQUIRE(normalize_pem("#-----BEGIN Y-----\n#ZA==\n#-----END Y-----\n" + block + "# end") ==
          block);
}

}  // namespace millrace
