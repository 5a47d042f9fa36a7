#include "broker/partition/group_offset_tracker.h"

#include "broker/limits.h"
#include "tests/support/catch.h"

namespace millrace::broker {
namespace {

TEST_CASE("the lowest offset of all groups counts, and a group without a report is at 0") {
  const MonotonicTime begin{};
  GroupOffsetTracker readers;
  REQUIRE(readers.read_end({}, begin) == Offset(INT64_MAX));
  REQUIRE(readers.read_end({"a"}, begin) == Offset(0));
  readers.on_reported("a", Offset(10), begin);
  readers.on_reported("b", Offset(7), begin + kGroupProgressAgeMax);
  REQUIRE(readers.read_end({"a"}, begin) == Offset(10));
  REQUIRE(readers.read_end({"a", "b"}, begin + kGroupProgressAgeMax) == Offset(7));
  REQUIRE(readers.read_end({"a", "b", "c"}, begin + kGroupProgressAgeMax) == Offset(0));
  const MonotonicTime later = begin + kGroupProgressAgeMax + std::chrono::seconds(1);
  REQUIRE(readers.read_end({"a", "b"}, later) == Offset(0));
  REQUIRE(readers.read_end({"b"}, later) == Offset(7));
  readers = {};
  REQUIRE(readers.read_end({"b"}, later) == Offset(0));
}

}  // namespace
}  // namespace millrace::broker
