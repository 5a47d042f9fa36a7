#include "inspect/bounded_cache.h"

#include "tests/unit/inspect/fixtures.h"

namespace millrace::inspect {

TEST_CASE("a bounded cache evicts the least recently used entries") {
  BoundedCache<int> cache({.entries = 2, .bytes = 10});
  cache.put(1, 10, 4);
  cache.put(2, 20, 4);
  cache.put(2, 21, 4);
  REQUIRE(cache.find(1) != nullptr);
  cache.put(3, 30, 1);
  REQUIRE(cache.find(2) == nullptr);
  REQUIRE(cache.find(1) != nullptr);
  REQUIRE(cache.put(4, 40, 7) == 40);
  REQUIRE(cache.find(1) == nullptr);
}

}  // namespace millrace::inspect
