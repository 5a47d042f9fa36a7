#include "broker/fetch/fetch_session.h"

#include <array>

#include "broker/limits.h"
#include "tests/support/catch.h"

namespace millrace::broker {
namespace {

using Slots = std::vector<SlotIndex>;

/// A session of three partitions, which are idle at offset 5.
struct IdleSession {
  IdleSession() {
    for (std::int32_t partition = 0; partition < 3; ++partition) move(partition, {Offset(5)});
    session.set_terms({}, now);
    for (const SlotIndex index : session.begin_read()) read(index, 5);
    for (const SlotIndex index : session.begin_response()) session.on_response(index, false, false);
    session.end_request();
  }
  void move(std::int32_t partition, const FetchPosition& position) {
    session.put(session.topic({"t"}), PartitionIndex(partition), position, 100);
  }
  void read(SlotIndex index, std::int64_t end) {
    session.on_read(index, {.high_watermark = Offset(end), .idle_offset = Offset(end)});
  }
  void change(SlotIndex index, std::uint64_t bytes = 1) {
    session.on_changes(std::array{WatchFired::Change{index, bytes}});
  }

  MonotonicTime now{std::chrono::seconds(1)};
  FetchSession session{1};
};

TEST_CASE("fetch session: a request reads only what has changed or moved") {
  IdleSession s;
  REQUIRE(s.session.begin_read().empty());
  s.change(2, 70);
  s.change(2, WatchFired::kAnyChange);
  s.change(9);  // of a slot that no longer exists
  REQUIRE(s.session.changed_bytes() == UINT64_MAX);
  s.move(0, {Offset(4)});
  s.move(1, {Offset(5)});
  REQUIRE(s.session.begin_read() == Slots{0, 2});
  REQUIRE(s.session.changed_bytes() == 0);
}

TEST_CASE("fetch session: a client that continues behind its records causes no read") {
  IdleSession s;
  s.change(1);
  REQUIRE(s.session.begin_read() == Slots{1});
  s.read(1, 8);
  Slots expected{1};
  SECTION("it stays") {}
  SECTION("it continues") {
    s.move(1, {Offset(8)});
    expected.clear();
  }
  SECTION("it continues after another change") {
    s.change(1);
    s.move(1, {Offset(8)});
  }
  SECTION("it continues with an epoch that no read has checked") {
    s.move(1, {Offset(8), kNoLeaderEpoch, LeaderEpoch(0)});
  }
  REQUIRE(s.session.begin_read() == expected);
}

TEST_CASE("fetch session: a change during the read is not lost") {
  IdleSession s;
  s.change(1);
  REQUIRE(s.session.begin_read() == Slots{1});
  s.change(1);
  s.read(1, 5);
  s.session.end_request();
  REQUIRE(s.session.begin_read() == Slots{1});
}

TEST_CASE("fetch session: new terms and time cause a full scan") {
  IdleSession s;
  s.session.set_terms({}, s.now + kFetchFullScanInterval - Duration(1));
  REQUIRE(s.session.begin_read().empty());
  SECTION("terms") {
    s.session.set_terms({.read_committed = true}, s.now);
  }
  SECTION("time") {
    s.session.set_terms({}, s.now + kFetchFullScanInterval);
  }
  REQUIRE(s.session.begin_read() == Slots{0, 1, 2});
}

TEST_CASE("fetch session: a full request replaces the partitions and their order") {
  IdleSession s;
  s.session.begin_full_request();
  for (const std::int32_t partition : {2, 7, 0, 2}) s.move(partition, {Offset(5)});
  s.session.end_full_request();
  REQUIRE(s.session.size() == 3);
  REQUIRE(s.session.begin_read() == Slots{3});
  const auto named = s.session.begin_response();
  REQUIRE(Slots(named.begin(), named.end()) == Slots{2, 3, 0});
}

TEST_CASE("fetch session: a response names what is new, and a slot with records goes last") {
  IdleSession s;
  REQUIRE_FALSE(s.session.on_response(0, false, false));
  s.read(0, 6);
  REQUIRE(s.session.on_response(0, false, false));
  REQUIRE(s.session.on_response(0, true, false));
  REQUIRE(s.session.on_response(0, true, false));
  REQUIRE(s.session.on_response(0, false, false));  // the error has ended
  REQUIRE(s.session.on_response(0, false, true));
  s.session.activate_all();
  REQUIRE(s.session.begin_read() == Slots{1, 2, 0});
}

}  // namespace
}  // namespace millrace::broker
