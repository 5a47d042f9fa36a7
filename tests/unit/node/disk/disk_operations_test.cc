#include "node/disk/disk_operations.h"

#include <deque>

#include "tests/support/catch.h"
#include "tests/unit/node/manual_clock.h"

namespace millrace::node {
namespace {

using std::chrono::seconds;

TEST_CASE("the oldest disk operation is the one that is most overdue") {
  ManualClock clock;
  DiskOperations operations(clock);
  REQUIRE_FALSE(operations.oldest());
  const DiskOperations::Scope large_sync(operations, "sync", seconds(10));
  clock.elapsed += seconds(1);
  REQUIRE_FALSE(operations.oldest());
  {
    const DiskOperations::Scope write(operations, "write");
    clock.elapsed += seconds(11);
    REQUIRE(operations.oldest()->name == "write");
    REQUIRE(operations.oldest()->age == seconds(11));
  }
  REQUIRE(operations.oldest()->name == "sync");
  REQUIRE(operations.oldest()->age == seconds(2));
}

TEST_CASE("disk operations beyond the limit run untracked") {
  ManualClock clock;
  DiskOperations operations(clock);
  std::deque<DiskOperations::Scope> tracked;
  for (std::size_t i = 0; i < DiskOperations::kTrackedMax; ++i)
    tracked.emplace_back(operations, "read");
  const DiskOperations::Scope untracked(operations, "write");
  tracked.clear();
  REQUIRE_FALSE(operations.oldest());
}

}  // namespace
}  // namespace millrace::node
