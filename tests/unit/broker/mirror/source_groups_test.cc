#include "broker/mirror/source_groups.h"

#include "tests/support/catch.h"

namespace millrace::broker {
namespace {

TEST_CASE("mirror: a share group's start passes only adjacent finished records") {
  const auto start_after = [](std::int64_t first, std::int8_t state) {
    return first_unfinished_offset({.start_offset = Offset(5),
                                    .state_batches = {{Offset(first), Offset(19), state},
                                                      {Offset(0), Offset(4), 0},
                                                      {Offset(5), Offset(9), 2}}});
  };
  REQUIRE(start_after(10, 4) == Offset(20));
  REQUIRE(start_after(10, 0) == Offset(10));
  REQUIRE(start_after(11, 2) == Offset(10));
}

}  // namespace

}  // namespace millrace::broker
