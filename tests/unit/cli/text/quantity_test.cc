#include "cli/text/quantity.h"

#include "tests/support/catch.h"

namespace millrace::cli {

TEST_CASE("amounts of bytes need a unit that cannot be misread") {
  REQUIRE(read_bytes("2KB") == 2000);
  REQUIRE(read_bytes("1.5 MiB") == 1'572'864);
  REQUIRE(read_bytes("7B") == 7);
  for (const char* text : {"", "100", "MB", "1,5MB", "-1MB", "1Mb", "infB", "nanB", "1e3B"})
    REQUIRE_FALSE(read_bytes(text));
  REQUIRE(bytes_text(1023) == "1023 B");
  REQUIRE(bytes_text(3 << 29) == "1.5 GiB");
}

}  // namespace millrace::cli
