#include "cli/text/nearest.h"

#include "tests/support/catch.h"

namespace millrace::cli {

TEST_CASE("a hint names the nearest word, if one is near") {
  REQUIRE(did_you_mean("delet", {"create", "delete"}) == "did you mean delete?");
  REQUIRE(did_you_mean("zzz", {"create", "delete"}).empty());
}

}  // namespace millrace::cli
