#include "node/writer/round_pacer.h"

#include "tests/support/catch.h"

namespace millrace::node {
namespace {

using std::chrono::milliseconds;

/// With this capacity, each sync delays the next round by one millisecond.
constexpr auto kCapacity = static_cast<std::uint64_t>(RoundPacer::kBytesPerSync) * 1000;

/// A writer in simulated time.
struct PacedWriter {
  /// Appends at `bytes_per_second` for 100 ms, and then begins a round with `syncs` syncs.
  void append_and_commit(std::uint64_t bytes_per_second, std::uint64_t syncs) {
    pacer.observe(counters, capacity, now);
    now += milliseconds(100);
    counters.bytes_written += bytes_per_second / 10;
    counters.round_syncs += syncs;
    pacer.observe(counters, capacity, now);
  }

  [[nodiscard]] milliseconds pause() const {
    return std::chrono::round<milliseconds>(pacer.pause(now));
  }

  std::uint64_t capacity = kCapacity;
  storage::WriterCounters counters;
  MonotonicTime now;
  RoundPacer pacer;
};

}  // namespace

TEST_CASE("on a busy volume, the pause after a round grows with the number of its syncs") {
  PacedWriter writer;
  writer.append_and_commit(kCapacity / 2, 1);
  REQUIRE(writer.pacer.is_bandwidth_scarce());
  REQUIRE(writer.pause() == milliseconds(1));
  writer.append_and_commit(kCapacity / 2, 8);
  REQUIRE(writer.pause() == milliseconds(8));
  writer.now += milliseconds(5);
  REQUIRE(writer.pause() == milliseconds(3));
  writer.now += milliseconds(5);
  REQUIRE(writer.pause() == milliseconds(0));
}

TEST_CASE("rounds are not paced under a light load, or without a known capacity") {
  PacedWriter light;
  light.append_and_commit(kCapacity / 5, 8);
  REQUIRE_FALSE(light.pacer.is_bandwidth_scarce());
  REQUIRE(light.pause() == milliseconds(0));

  PacedWriter unknown;
  unknown.capacity = 0;
  unknown.append_and_commit(kCapacity, 8);
  REQUIRE_FALSE(unknown.pacer.is_bandwidth_scarce());
  REQUIRE(unknown.pause() == milliseconds(0));
}

TEST_CASE("the pause between rounds is limited, however low the capacity is set") {
  PacedWriter writer;
  writer.capacity = 1;
  writer.append_and_commit(kCapacity, 1'000'000);
  REQUIRE(writer.pause() == RoundPacer::kPauseMax);
}

}  // namespace millrace::node
