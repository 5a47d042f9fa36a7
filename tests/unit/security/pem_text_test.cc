#include "security/pem_text.h"

#include "tests/support/catch.h"

namespace millrace {

TEST_CASE("a truncated PEM block stays truncated") {
  REQUIRE(normalize_pem("-----BEGIN") == "");
  REQUIRE(normalize_pem("-----BEGIN X") == "-----BEGIN X");
  REQUIRE(normalize_pem("-----BEGIN X-----abc") == "-----BEGIN X-----");
}

TEST_CASE("PEM on one line is broken into lines, and text outside the blocks is dropped") {
  const std::string block = "-----BEGIN X-----\nYWJj\n-----END X-----\n";
  REQUIRE(normalize_pem("-----BEGIN X----- YW Jj -----END X-----") == block);
  REQUIRE(normalize_pem("# Corp CA -----BEGIN X----- YWJj -----END X----- # end") == block);
}

}  // namespace millrace
