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
    pacer.observe_appends(bytes_written, capacity, now);
    now += milliseconds(100);
    bytes_written += bytes_per_second / 10;
    pacer.observe_appends(bytes_written, capacity, now);
    total_syncs += syncs;
    pacer.on_round_begun(total_syncs, now);
  }

  [[nodiscard]] milliseconds delay() const {
    return std::chrono::round<milliseconds>(pacer.time_until_next_round(now));
  }

  std::uint64_t capacity = kCapacity;
  std::uint64_t bytes_written = 0;
  std::uint64_t total_syncs = 0;
  MonotonicTime now;
  RoundPacer pacer;
};

}  // namespace

TEST_CASE("on a busy volume, each sync of a round delays the start of the next round") {
  PacedWriter writer;
  writer.append_and_commit(kCapacity / 2, 1);
  REQUIRE(writer.pacer.is_bandwidth_scarce());
  REQUIRE(writer.delay() == milliseconds(1));
  writer.append_and_commit(kCapacity / 2, 8);
  REQUIRE(writer.delay() == milliseconds(8));
  writer.now += milliseconds(5);
  REQUIRE(writer.delay() == milliseconds(3));
  writer.now += milliseconds(5);
  REQUIRE(writer.delay() == milliseconds(0));
}

TEST_CASE("rounds are not paced under a light load, or without a known capacity") {
  PacedWriter light;
  light.append_and_commit(kCapacity / 5, 8);
  REQUIRE_FALSE(light.pacer.is_bandwidth_scarce());
  REQUIRE(light.delay() == milliseconds(0));

  PacedWriter unknown;
  unknown.capacity = 0;
  unknown.append_and_commit(kCapacity, 8);
  REQUIRE_FALSE(unknown.pacer.is_bandwidth_scarce());
  REQUIRE(unknown.delay() == milliseconds(0));
}

TEST_CASE("the interval between rounds is limited, however low the capacity is set") {
  PacedWriter writer;
  writer.capacity = 1;
  writer.append_and_commit(kCapacity, 1'000'000);
  REQUIRE(writer.delay() == RoundPacer::kIntervalMax);
}

}  // namespace millrace::node
