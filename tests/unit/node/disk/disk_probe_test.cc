#include "node/disk/disk_probe.h"

#include <vector>

#include "tests/support/catch.h"
#include "tests/support/sim_file_system.h"
#include "tests/unit/node/manual_clock.h"

namespace millrace::node {
namespace {

using std::chrono::milliseconds;

struct QueuedTasks final : Executor {
  void post(Task task) override { tasks.push_back(std::move(task)); }
  std::vector<Task> tasks;
};

TEST_CASE("the disk is probed only while there are no commit rounds, one probe at a time") {
  ManualClock clock;
  sim::SimFileSystem files(1, {});
  REQUIRE_OK(files.open("/.lock", storage::OpenMode::kCreateReadWrite));
  QueuedTasks pool;
  DiskProbe probe(clock, files, pool, "/.lock");
  for (std::uint64_t rounds = 1; rounds <= 5; ++rounds) {
    clock.elapsed += DiskProbe::kInterval;
    REQUIRE(probe.tick(rounds) == milliseconds(0));
  }
  REQUIRE(pool.tasks.empty());

  clock.elapsed += DiskProbe::kInterval;
  probe.tick(5);
  clock.elapsed += milliseconds(700);
  REQUIRE(probe.tick(5) == milliseconds(700));
  REQUIRE(pool.tasks.size() == 1);
  std::move(pool.tasks.front())();
  clock.elapsed += milliseconds(50);
  REQUIRE(probe.tick(5) == milliseconds(700));
  REQUIRE(files.size_of("/.lock") == 1);
  REQUIRE(probe.tick(6) == milliseconds(0));
}

}  // namespace
}  // namespace millrace::node
