#include "node/disk/hung_disk.h"

#include "tests/support/catch.h"

namespace millrace::node {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr MonotonicTime kHangBegin{seconds(100)};

TEST_CASE("a disk is hung when an operation takes 3 s, and recovers 1 s after it has returned") {
  HungDisk disk;
  Duration age{0};
  while (!disk.observe(PendingDiskOperation{"write", age}, kHangBegin + age))
    age += milliseconds(50);
  REQUIRE(age == seconds(3));
  REQUIRE(disk.overdue_age() == seconds(3));
  REQUIRE(disk.reason() == "a disk operation (write) has not returned for 3 s or more");
  REQUIRE_FALSE(disk.observe(std::nullopt, kHangBegin + age + milliseconds(950)));
  REQUIRE(disk.overdue_age() == seconds(0));
  REQUIRE(disk.observe(std::nullopt, kHangBegin + age + seconds(1)));
  REQUIRE_FALSE(disk.is_hung());
}

TEST_CASE("a pause of the process in the middle of a disk operation is no hung disk") {
  HungDisk disk;
  REQUIRE_FALSE(disk.observe(PendingDiskOperation{"sync", seconds(60)}, kHangBegin));
  REQUIRE_FALSE(disk.observe(std::nullopt, kHangBegin + milliseconds(50)));
  REQUIRE_FALSE(disk.is_hung());
}

}  // namespace
}  // namespace millrace::node
