#include "controller/metadata/shared_set.h"

#include <set>

#include "base/random.h"
#include "tests/support/catch.h"

namespace millrace::controller {

TEST_CASE("a shared set acts like a set, and reports its changes since a copy") {
  Random random(7);
  SharedSet<int> set;
  std::set<int> model;
  std::set<int> follower;
  for (int round = 0; round < 200; ++round) {
    const SharedSet<int> before = set;
    const std::set<int> model_before = model;
    const auto changes = random.below(50);
    for (std::uint64_t i = 0; i < changes; ++i) {
      const auto key = static_cast<int>(random.below(1'500));
      if (random.chance(round < 100 ? 9 : 1, 10)) {
        REQUIRE(set.insert(key) == model.insert(key).second);
      } else {
        REQUIRE(set.erase(key) == (model.erase(key) == 1));
      }
    }
    REQUIRE(set.size() == model.size());
    REQUIRE(std::equal(set.begin(), set.end(), model.begin(), model.end()));
    REQUIRE(std::equal(before.begin(), before.end(), model_before.begin(), model_before.end()));
    std::uint64_t told = 0;
    set.changes_since(
        before, [&](int key) { told += follower.erase(key); },
        [&](int key) { told += follower.insert(key).second ? 1 : 0; });
    REQUIRE(follower == model);
    REQUIRE(told <= changes);
  }
}

}  // namespace millrace::controller
