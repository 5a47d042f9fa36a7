#include "broker/replication/follower_progress.h"

#include "broker/limits.h"
#include "tests/support/catch.h"

namespace millrace::broker {
namespace {

using std::chrono::milliseconds;

const MonotonicTime kBegin{std::chrono::seconds(100)};

AttachRequest attachment(std::uint64_t session, int log_end, std::int64_t broker_epoch = 7) {
  AttachRequest ask;
  ask.session = SessionNumber(session);
  ask.broker_epoch = BrokerEpoch(broker_epoch);
  ask.log_end = Offset(log_end);
  ask.acked_end = Offset(log_end);
  return ask;
}

ReplicaAck ack(std::uint64_t session, int acked_end) {
  ReplicaAck one;
  one.session = SessionNumber(session);
  one.acked_end = Offset(acked_end);
  return one;
}

TEST_CASE("an ack counts only in its session, and only for records that were sent") {
  FollowerProgress session(kBegin);
  session.attach(attachment(1, 10), Offset(30), kBegin);
  session.on_sent(Offset(20), Offset(0), Offset(0));
  REQUIRE(session.on_ack(ack(1, 15), Offset(30), kBegin));
  REQUIRE(session.acked_end() == Offset(15));
  REQUIRE_FALSE(session.on_ack(ack(1, 21), Offset(30), kBegin));
  session.attach(attachment(2, 12), Offset(30), kBegin);
  REQUIRE(session.acked_end() == Offset(12));
  REQUIRE_FALSE(session.on_ack(ack(1, 20), Offset(30), kBegin));
  REQUIRE(session.acked_end() == Offset(12));
}

TEST_CASE("the lag clock counts from when the oldest missing record came") {
  FollowerProgress session(kBegin);
  session.attach(attachment(1, 10), Offset(10), kBegin);
  REQUIRE(session.behind(Offset(10), kBegin + std::chrono::hours(1)) == Duration(0));
  const auto appended = kBegin + std::chrono::hours(1);
  session.on_write(Offset(10), appended);
  REQUIRE(session.behind(Offset(11), appended + milliseconds(300)) == milliseconds(300));
}

TEST_CASE("a follower that is always a little behind a busy leader does not lag") {
  FollowerProgress session(kBegin);
  session.attach(attachment(1, 0), Offset(0), kBegin);
  auto now = kBegin;
  session.on_write(Offset(0), now);
  for (int end = 100; end < 10'000; end += 100) {
    now += milliseconds(100);
    session.on_sent(Offset(end), Offset(0), Offset(0));
    REQUIRE(session.on_ack(ack(1, end - 100), Offset(end), now));
    REQUIRE(session.behind(Offset(end), now) <= milliseconds(200));
  }
}

TEST_CASE("a follower with a full disk is sent offsets and no records") {
  FollowerProgress session(kBegin);
  auto ask = attachment(1, 10);
  ask.has_room = false;
  session.attach(ask, Offset(30), kBegin);
  REQUIRE_FALSE(session.needs_records(Offset(30)));
  REQUIRE(session.needs_offsets(Offset(5), Offset(0)));
  session.on_sent(Offset(10), Offset(5), Offset(0));
  REQUIRE_FALSE(session.needs_offsets(Offset(5), Offset(0)));
}

TEST_CASE("the wait before joining again doubles up to its limit, and ends with the incarnation") {
  FollowerProgress session(kBegin);
  session.attach(attachment(1, 0), Offset(0), kBegin);
  auto now = kBegin;
  Duration expected = kRejoinDelayMin;
  for (int i = 0; i < 8; ++i) {
    session.hold_off(now);
    REQUIRE(session.is_held_off(now + expected - milliseconds(1)));
    REQUIRE_FALSE(session.is_held_off(now + expected));
    expected = std::min<Duration>(expected * 2, kRejoinDelayMax);
  }
  now += 2 * kRejoinDelayMax + milliseconds(1);  // the follower has kept up since
  session.hold_off(now);
  REQUIRE_FALSE(session.is_held_off(now + kRejoinDelayMin));
  session.hold_off(now);
  session.attach(attachment(1, 0, 8), Offset(0), now);
  REQUIRE_FALSE(session.is_held_off(now));
}

TEST_CASE("the wait before joining again ends early only for a follower that keeps up") {
  const bool keeps_up = GENERATE(false, true);
  FollowerProgress session(kBegin);
  session.attach(attachment(1, 10), Offset(10), kBegin);
  session.hold_off(kBegin);
  const Offset log_end(keeps_up ? 10 : 20);
  const MonotonicTime end = kBegin + kKeepUpTime;
  session.observe_lag(log_end, end - milliseconds(1));
  REQUIRE(session.is_held_off(end));
  session.observe_lag(log_end, end);
  REQUIRE(session.is_held_off(end) != keeps_up);
}

}  // namespace
}  // namespace millrace::broker
