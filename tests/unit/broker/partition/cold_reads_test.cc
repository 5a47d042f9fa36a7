#include "broker/partition/cold_reads.h"

#include "broker/limits.h"
#include "tests/support/catch.h"

namespace millrace::broker {
namespace {

TEST_CASE("large disk reads wait while the results of others could exceed the byte limit") {
  ColdReads reads(ColdReads::Throttling::kNever);
  ShardOutput output;
  storage::ReadPlan plan{};
  plan.end = 100 * kColdReadBytesMax;
  plan.max_bytes = kColdReadBytesMax / 2;
  for (std::uint64_t id = 1; id <= 4; ++id) reads.start({id, plan}, output);
  REQUIRE(output.cold_jobs.size() == 2);
  REQUIRE_FALSE(reads.cancel(2));
  REQUIRE(reads.cancel(3));
  reads.finish(1, output);
  REQUIRE(output.cold_jobs.size() == 3);
  REQUIRE(output.cold_jobs.back().id == 4);
}

TEST_CASE("a disk read counts only with the bytes that its segment has left") {
  ColdReads reads(ColdReads::Throttling::kNever);
  ShardOutput output;
  storage::ReadPlan plan{};
  plan.end = 100 * kColdReadBytesMax;
  plan.position = plan.end - 1'000;
  plan.max_bytes = kColdReadBytesMax;
  for (std::uint64_t id = 1; id <= 4; ++id) reads.start({id, plan}, output);
  REQUIRE(output.cold_jobs.size() == 4);
}

}  // namespace
}  // namespace millrace::broker
