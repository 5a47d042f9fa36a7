#include "storage/read_ahead.h"

#include "storage/segment/read_plan.h"
#include "tests/support/catch.h"
#include "tests/support/log_driver.h"

namespace millrace::storage {
namespace {

using sim::LogDriver;
using Asked = std::vector<std::pair<std::uint64_t, std::uint64_t>>;  // position, bytes

constexpr std::uint64_t kStep = 1000;

}  // namespace

TEST_CASE("read ahead: small steps ask the disk for large pieces, each once") {
  sim::SimFileSystem disk(1, {});
  const auto file = disk.open("/f", OpenMode::kCreateReadWrite);
  REQUIRE_OK(file);
  ReadAhead ahead(**file);
  for (std::uint64_t at = 0; at < 2 * kDiskReadBytes; at += kStep) ahead.reach(at, kStep);
  // A step may cross the end of a piece: the next begins with it.
  const std::uint64_t second = kDiskReadBytes / kStep * kStep;
  REQUIRE(disk.started_reads ==
          Asked{{0, kDiskReadBytes}, {second, kDiskReadBytes}, {2 * second, kDiskReadBytes}});
  ahead.reach(0, 2 * kDiskReadBytes);
  REQUIRE(disk.started_reads.back() ==
          std::pair<std::uint64_t, std::uint64_t>(0, 2 * kDiskReadBytes));
}

TEST_CASE("read ahead: who reads little of a cold log is brought what follows") {
  LogDriver driver;
  for (int i = 0; i < 10; ++i) driver.put({.value_bytes = 50'000});
  const auto plan = driver.log().plan_read(Offset(0), Offset(10), 1);
  REQUIRE_OK(plan);
  HeapMemory memory;
  driver.disk().started_reads.clear();
  REQUIRE_OK(read_cached(**plan, memory));
  REQUIRE(driver.disk().started_reads.empty());
  REQUIRE_OK(read_now(driver.disk(), **plan));
  REQUIRE(driver.disk().started_reads.front() ==
          std::pair<std::uint64_t, std::uint64_t>(0, kDiskReadBytes));
}

}  // namespace millrace::storage
