#include "base/reused_vector.h"

#include "tests/support/catch.h"

namespace millrace {

TEST_CASE("a reused vector keeps its memory only up to the limit") {
  std::vector<int> items(8);
  clear_keeping(items, 8);
  REQUIRE((items.empty() && items.capacity() == 8));
  items.resize(9);
  clear_keeping(items, 8);
  REQUIRE(items.capacity() == 0);
}

}  // namespace millrace
