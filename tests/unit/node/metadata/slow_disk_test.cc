#include "node/metadata/slow_disk.h"

#include "tests/support/catch.h"

namespace millrace::node {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

struct WatchedDisk {
  /// Returns how long it took until the disk changed its state, or `most` if it did not.
  Duration observe(int own_ms, int peers_ms, Duration most = std::chrono::hours(1)) {
    const MonotonicTime begin = now;
    for (; now - begin < most; now += milliseconds(250)) {
      if (is_answered) disk.on_peer_time(milliseconds(peers_ms), now);
      if (disk.observe(milliseconds(own_ms), now)) break;
    }
    return now - begin;
  }

  SlowDisk disk{milliseconds(100), milliseconds(500)};
  bool is_answered = true;
  MonotonicTime now{seconds(100)};
};

TEST_CASE("a disk is slow only above the threshold and far behind known others") {
  struct Row {
    int own_ms;
    int peers_ms;
    bool is_slow;
  };
  for (const Row& row : {Row{500, 2, true}, Row{100, 20, true}, Row{99, 1, false},
                         Row{500, 101, false}, Row{500, 0, false}, Row{0, 2, false}}) {
    INFO(row.own_ms << " against " << row.peers_ms);
    WatchedDisk f;
    f.observe(row.own_ms, row.peers_ms, seconds(5));
    REQUIRE(f.disk.is_slow() == row.is_slow);
  }
  WatchedDisk off{SlowDisk(Duration(0), milliseconds(500))};
  off.observe(500, 2, seconds(5));
  REQUIRE_FALSE(off.disk.is_slow());
}

TEST_CASE("a disk that is slow for less than a second at a time keeps its place") {
  WatchedDisk f;
  for (int i = 0; i < 10; ++i) {
    f.observe(500, 2, SlowDisk::kConfirmTime);
    f.observe(2, 2, milliseconds(250));
    REQUIRE_FALSE(f.disk.is_slow());
  }
}

TEST_CASE("a stall is not compared with times that the others had before it") {
  WatchedDisk f;
  f.observe(2, 2, seconds(1));
  f.is_answered = false;
  f.observe(2'000, 2, seconds(5));
  REQUIRE_FALSE(f.disk.is_slow());
  f.is_answered = true;
  REQUIRE(f.observe(2'000, 2) == Duration(0));
}

TEST_CASE("a slow disk rejoins after pauses that grow to a limit and are later reset") {
  WatchedDisk f;
  const auto next_pause = [&] {
    REQUIRE(f.observe(500, 2) == SlowDisk::kConfirmTime);
    REQUIRE(f.observe(500, 2, std::chrono::minutes(20)) == std::chrono::minutes(20));
    return std::chrono::ceil<seconds>(f.observe(2, 2)).count();
  };
  for (const int expected : {10, 20, 40, 80, 160, 320, 600, 600}) REQUIRE(next_pause() == expected);
  f.observe(2, 2, SlowDisk::kPauseResetAfter);
  REQUIRE(next_pause() == 10);
}

}  // namespace
}  // namespace millrace::node
