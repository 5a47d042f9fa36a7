#include "node/shard/charge_cold_job.h"

#include "broker/partition/messages.h"
#include "storage/read_ahead.h"
#include "tests/support/catch.h"

namespace millrace::node {
namespace {

using std::chrono::milliseconds;

constexpr Offset kLogEnd{100};

/// A disk that writes saturate. Readers then keep their minimum share, which here is one
/// kDiskReadBytes in 100 ms.
struct SaturatedDisk {
  SaturatedDisk() {
    throttle.set_capacity(50 * storage::kDiskReadBytes);
    throttle.on_tick(now);
    counters.bytes_written = 1'000 * storage::kDiskReadBytes;
    now += std::chrono::seconds(1);
  }

  /// Returns the delay of a completed read of `bytes` that ended before the offset `next`.
  milliseconds read(std::size_t bytes, Offset next, bool may_be_throttled) {
    storage::ReadPlan plan{};
    plan.limit = kLogEnd;
    storage::ReadResult result;
    result.bytes = BytesChain(SharedBytes::own(std::vector<std::uint8_t>(bytes)));
    result.next = next;
    return std::chrono::round<milliseconds>(
        charge_cold_job(throttle, {1, plan, may_be_throttled},
                        {1, Result<storage::ReadResult>(std::move(result))}, now));
  }

  storage::WriterCounters counters;
  MonotonicTime now;
  ReadThrottle throttle{[this] { return counters; }};
};

}  // namespace

TEST_CASE("only a read of old records that nobody urgently waits for is delayed") {
  SaturatedDisk disk;
  REQUIRE(disk.read(storage::kDiskReadBytes, Offset(10), true) == milliseconds(0));
  REQUIRE(disk.read(storage::kDiskReadBytes, kLogEnd, true) == milliseconds(0));
  REQUIRE(disk.read(storage::kDiskReadBytes, Offset(10), false) == milliseconds(0));
  REQUIRE(disk.read(storage::kDiskReadBytes, Offset(10), true) == milliseconds(300));
}

TEST_CASE("a small read of old records is charged for the bytes that the disk reads ahead") {
  SaturatedDisk disk;
  REQUIRE(disk.read(100, kLogEnd, true) == milliseconds(0));
  REQUIRE(disk.read(100, Offset(10), true) == milliseconds(0));
  REQUIRE(disk.read(100, Offset(10), true) == milliseconds(100));
}

TEST_CASE("a step of the scrubber is not delayed, and does not use the readers' minimum share") {
  SaturatedDisk disk;
  storage::ScrubStep step;
  step.bytes = 10 * storage::kDiskReadBytes;
  REQUIRE(charge_cold_job(disk.throttle, {1, storage::ScrubPlan{}, false},
                          {1, Result<storage::ScrubStep>(step)}, disk.now) == Duration(0));
  REQUIRE(disk.read(storage::kDiskReadBytes, Offset(10), true) == milliseconds(0));
}

}  // namespace millrace::node
