#include "tests/unit/controller/ops/three_brokers.h"

namespace millrace::controller {
namespace {

using std::chrono::microseconds;

CommandResult beat_with_disk(ThreeBrokers& f, std::int32_t number, int sync_us, bool is_slow) {
  const auto epoch = f.controller.committed()->broker(NodeId(number))->epoch;
  return f.run(
      BrokerHeartbeat{NodeId(number), epoch, Offset(0), false, microseconds(sync_us), is_slow});
}

TEST_CASE("a heartbeat is answered with the sync time of the others") {
  ThreeBrokers f;
  REQUIRE(beat_with_disk(f, 1, 900, false).peer_sync_time == microseconds(0));
  REQUIRE(beat_with_disk(f, 2, 0, false).peer_sync_time == microseconds(900));
  REQUIRE(beat_with_disk(f, 3, 5, false).peer_sync_time == microseconds(900));
  REQUIRE(beat_with_disk(f, 1, 900, false).peer_sync_time == microseconds(5));
  REQUIRE(beat_with_disk(f, 2, 7, false).peer_sync_time == microseconds(900));
}

TEST_CASE("a broker with a slow disk gives up the leaderships that others can take") {
  ThreeBrokers f({}, 3, 2);
  const bool is_needed = GENERATE(false, true);
  f.pass(2 * kSession, is_needed ? std::vector{1, 2} : std::vector{1, 2, 3});
  beat_with_disk(f, 1, 500'000, true);
  REQUIRE(f.state(0).leader == NodeId(is_needed ? 1 : 2));
  REQUIRE(f.state(0).isr == (is_needed ? nodes({1, 2}) : nodes({2, 3})));
  REQUIRE_FALSE(f.fenced(1));
  const int entries = f.entries;
  beat_with_disk(f, 1, 500'000, true);
  REQUIRE(f.entries == entries);
}

TEST_CASE("a broker with a hung disk gives up a leadership even below min.insync.replicas") {
  ThreeBrokers f({}, 3, 2);
  const bool has_other_replica = GENERATE(true, false);
  f.pass(2 * kSession, has_other_replica ? std::vector{1, 2} : std::vector{1});
  beat_with_disk(f, 1, microseconds(kHungDiskTime).count(), true);
  REQUIRE(f.state(0).leader == NodeId(has_other_replica ? 2 : 1));
}

}  // namespace
}  // namespace millrace::controller
