#include "node/disk/read_throttle.h"

#include <cmath>
#include <utility>

#include "tests/support/catch.h"

namespace millrace::node {
namespace {

constexpr std::uint64_t kMegabyte = 1'000'000;

/// A disk of 100 MB/s in simulated time, with steady writes and one reader.
struct ThrottledDisk {
  explicit ThrottledDisk(double written_megabytes_per_second)
      : throttle([this, written_megabytes_per_second] {
          return storage::WriterCounters{
              .round_syncs = total(syncs_per_second),
              .bytes_written = total(written_megabytes_per_second * kMegabyte),
              .journal_bytes = total(journal_megabytes_per_second * kMegabyte)};
        }) {
    throttle.set_capacity(100 * kMegabyte);
  }

  [[nodiscard]] double seconds() const {
    return std::chrono::duration<double>(now - MonotonicTime()).count();
  }

  [[nodiscard]] std::uint64_t total(double per_second) const {
    return static_cast<std::uint64_t>(seconds() * per_second);
  }

  /// Returns the MB/s of a reader whose reads of 1 MB take 2 ms each.
  double read_megabytes(int count, bool may_delay = true) {
    const double begin = seconds();
    for (int i = 0; i < count; ++i) {
      now += std::chrono::milliseconds(2);
      const std::uint64_t scrubbed = total(scrubbed_megabytes_per_second * kMegabyte);
      throttle.on_scrubbed(scrubbed - std::exchange(reported_scrubbed_bytes, scrubbed));
      now += throttle.on_read(kMegabyte, may_delay, now);
    }
    return count / (seconds() - begin);
  }

  double steady_read_rate() {
    read_megabytes(500);
    return read_megabytes(500);
  }

  double syncs_per_second = 0;
  double journal_megabytes_per_second = 0;
  double scrubbed_megabytes_per_second = 0;
  std::uint64_t reported_scrubbed_bytes = 0;
  MonotonicTime now;
  ReadThrottle throttle;
};

}  // namespace

TEST_CASE("a reader of old records gets the disk bandwidth that writes leave") {
  ThrottledDisk disk(50);
  REQUIRE(std::round(disk.steady_read_rate()) == 40);
  REQUIRE(disk.throttle.total_delay() > std::chrono::seconds(10));
}

TEST_CASE("the journal and the overhead of syncs count as writes") {
  ThrottledDisk disk(20);
  disk.journal_megabytes_per_second = 10;
  disk.syncs_per_second = 20.0 * kMegabyte / ReadThrottle::kSyncOverheadBytes;
  REQUIRE(std::round(disk.steady_read_rate()) == std::round(ThrottledDisk(50).steady_read_rate()));
}

TEST_CASE(
    "a new reader is limited by the current write rate, not the average since the last read") {
  constexpr auto kTick = std::chrono::milliseconds(100);
  storage::WriterCounters counters;
  ReadThrottle throttle([&] { return counters; });
  throttle.set_capacity(100 * kMegabyte);
  MonotonicTime now;
  REQUIRE(throttle.on_read(kMegabyte, true, now) == Duration(0));
  now += std::chrono::hours(1);
  for (int i = 0; i < 50; ++i) {
    counters.bytes_written += 5 * kMegabyte;
    throttle.on_tick(now += kTick);
  }
  REQUIRE(throttle.on_read(kMegabyte, true, now) == Duration(0));
  const Duration delay = throttle.on_read(kMegabyte, true, now);
  REQUIRE(std::chrono::round<std::chrono::milliseconds>(delay).count() == 25);  // 40 MB/s are left
}

TEST_CASE("a reader of old records keeps a minimum share of a disk that writes saturate") {
  REQUIRE(std::round(ThrottledDisk(150).steady_read_rate()) == 20);
}

TEST_CASE("the scrubber lowers the rate of readers, but not below their minimum share") {
  ThrottledDisk disk(50);
  SECTION("a slow scrubber") {
    disk.scrubbed_megabytes_per_second = 10;
    REQUIRE(std::round(disk.steady_read_rate()) == 30);
  }
  SECTION("a scrubber that takes all that the writes leave") {
    disk.scrubbed_megabytes_per_second = 40;
    REQUIRE(std::round(disk.steady_read_rate()) == 20);
  }
}

TEST_CASE("reads are not throttled without writes, or without a known capacity") {
  REQUIRE(std::round(ThrottledDisk(0).steady_read_rate()) == 500);
  ThrottledDisk disk(50);
  disk.read_megabytes(500);
  disk.throttle.set_capacity(0);
  REQUIRE(std::round(disk.read_megabytes(500)) == 500);
}

TEST_CASE("an urgent read is not delayed, but the next reader waits for its bytes") {
  ThrottledDisk disk(50);
  disk.read_megabytes(500);
  REQUIRE(std::round(disk.read_megabytes(10, false)) == 500);
  REQUIRE(disk.throttle.on_read(kMegabyte, true, disk.now) > std::chrono::milliseconds(200));
}

TEST_CASE("the delay of a read is limited, and ends when the capacity is corrected") {
  ThrottledDisk disk(50);
  disk.read_megabytes(500);
  disk.throttle.set_capacity(1);
  REQUIRE(disk.throttle.on_read(kMegabyte, true, disk.now) == Duration(0));
  for (int i = 0; i < 10'000; ++i)
    REQUIRE(disk.throttle.on_read(kMegabyte, true, disk.now) == ReadThrottle::kDelayMax);
  disk.throttle.set_capacity(100 * kMegabyte);
  REQUIRE(disk.throttle.on_read(kMegabyte, true, disk.now) == Duration(0));
}

}  // namespace millrace::node
