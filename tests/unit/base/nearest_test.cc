#include "base/nearest.h"

#include "tests/support/catch.h"

namespace millrace {

TEST_CASE("edit distance counts single changes") {
  REQUIRE(edit_distance("", "") == 0);
  REQUIRE(edit_distance("abc", "abc") == 0);
  REQUIRE(edit_distance("abc", "") == 3);
  REQUIRE(edit_distance("list", "lst") == 1);
  REQUIRE(edit_distance("list", "lsit") == 1);  // neighbours swapped
  REQUIRE(edit_distance("kitten", "sitting") == 3);
}

TEST_CASE("the nearest word is found unless all are far") {
  const std::vector<std::string_view> words = {"create", "list", "describe", "alter", "delete"};
  REQUIRE(nearest_name("lst", words) == "list");
  REQUIRE(nearest_name("descirbe", words) == "describe");
  REQUIRE(nearest_name("crate", words) == "create");
  REQUIRE(nearest_name("remove", words).empty());
  REQUIRE(nearest_name("", words).empty());
  REQUIRE(nearest_name(std::string(100'000, 'x'), words).empty());
}

}  // namespace millrace
