#include "node/assembly/disk_monitor.h"

#include <optional>

#include "tests/support/catch.h"
#include "tests/support/sim_file_system.h"
#include "tests/unit/node/manual_clock.h"

namespace millrace::node {
namespace {

/// No probe ever returns from this pool.
struct StalledPool final : Executor {
  void post(Task) override {}
};

TEST_CASE("a stall of all disks for many hours is reported as the limit, and demotes no node") {
  constexpr auto kStall = 2 * SlowDisk::kRatio * DiskMonitor::kSyncTimeMax;
  ManualClock clock;
  sim::SimFileSystem files(1, {});
  StalledPool pool;
  DiskOperations operations(clock);
  Readiness readiness;
  std::chrono::microseconds round_time(0);
  std::uint64_t rounds = 0;
  DiskMonitor monitor(
      {clock, files, pool, operations, readiness, "/d", std::chrono::seconds(1),
       [&] { return round_time; }, [&] { return rounds; }, [](const broker::DiskSlowness&) {}},
      std::chrono::seconds(1));
  std::optional<DiskOperations::Scope> operation;
  SECTION("a commit round stalls") {
    round_time = kStall;
  }
  SECTION("a disk operation hangs") {
    operation.emplace(operations, "write");
  }
  SECTION("the probe hangs") {
    monitor.tick(true);
  }
  for (int i = 0; i < 3; ++i) {
    clock.elapsed += kStall;
    monitor.on_peer_time(DiskMonitor::kSyncTimeMax, clock.now());
    REQUIRE(monitor.tick(true) == DiskMonitor::kSyncTimeMax);
    REQUIRE_FALSE(monitor.is_demoted());
  }
}

}  // namespace
}  // namespace millrace::node
