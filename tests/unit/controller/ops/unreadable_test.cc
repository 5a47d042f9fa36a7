#include "tests/unit/controller/ops/three_brokers.h"

/// What becomes of replicas with records that they cannot read.
namespace millrace::controller {
namespace {

CommandResult report(ThreeBrokers& f, std::int32_t number) {
  const auto epoch = f.controller.committed()->broker(NodeId(number))->epoch;
  return f.run(ReportUnreadable{NodeId(number), epoch, {partition(0), partition(77)}});
}

constexpr std::chrono::seconds kLong{60};

}  // namespace

TEST_CASE("a replica with unreadable records leaves the ISR where enough others serve") {
  ThreeBrokers f({}, 1, 2);
  f.pass(std::chrono::seconds(1), {1, 2, 3});
  REQUIRE(!report(f, 1).error);
  REQUIRE(f.state(0).isr == nodes({2, 3}));
  REQUIRE(f.state(0).leader == NodeId(2));
  REQUIRE_FALSE(f.fenced(1));
}

TEST_CASE("a follower leaves in a new leader epoch, and the leader stays") {
  ThreeBrokers f({}, 1, 2);
  f.pass(std::chrono::seconds(1), {1, 2, 3});
  const auto epoch = f.state(0).leader_epoch;
  REQUIRE(!report(f, 3).error);
  REQUIRE(f.state(0).isr == nodes({1, 2}));
  REQUIRE(f.state(0).leader == NodeId(1));
  REQUIRE(f.state(0).leader_epoch > epoch);
}

TEST_CASE("an unreadable replica that writes need stays in the ISR, and another member leads") {
  ThreeBrokers f({}, 1, 2);
  f.pass(2 * kSession, {1, 2});
  REQUIRE(f.state(0).isr == nodes({1, 2}));
  REQUIRE(!report(f, 1).error);
  REQUIRE(f.state(0).isr == nodes({1, 2}));
  REQUIRE(f.state(0).leader == NodeId(2));
  const auto epoch = f.state(0).leader_epoch;
  f.pass(kLong, {1, 2});
  REQUIRE(f.state(0).leader_epoch == epoch);  // 1 is preferred, and gets nothing back
  SECTION("in turn when that one has such records too, and not all the time") {
    int turns = 0;
    for (int i = 0; i < 400; ++i) {
      const auto leader = f.state(0).leader;
      REQUIRE(!report(f, leader.value()).error);
      if (f.state(0).leader != leader) ++turns;
      f.pass(std::chrono::seconds(1), {1, 2});
    }
    REQUIRE(turns == 6);  // after 0, 10, 30, 70, 150 and 310 s
  }
  SECTION("until a new process of the first serves") {
    f.restart(1, 1);
    f.pass(kLong, {1, 2});
    REQUIRE(f.state(0).leader == NodeId(1));
  }
}

TEST_CASE("the last member of the ISR stays, and so does one that is eligible") {
  ThreeBrokers f({}, 1, 2);
  f.pass(2 * kSession, {1});
  REQUIRE(f.state(0).isr == nodes({1}));
  const auto elr = f.state(0).elr;
  REQUIRE(elr == nodes({2, 3}));
  f.unfence(2);
  const auto before = f.state(0);
  REQUIRE(!report(f, 1).error);
  REQUIRE(!report(f, 2).error);
  REQUIRE(f.state(0) == before);
}

TEST_CASE("a report of a fenced broker, or of an older incarnation, changes nothing") {
  ThreeBrokers f({}, 1, 1);
  f.pass(2 * kSession, {2, 3});
  REQUIRE(f.fenced(1));
  const auto before = f.state(0);
  REQUIRE(!report(f, 1).error);
  REQUIRE(f.state(0) == before);
  REQUIRE(f.fenced(1));
  require_refused(f.run(ReportUnreadable{NodeId(2), BrokerEpoch(99), {partition(0)}}),
                  ErrorCode::kStaleBrokerEpoch, "has registered again");
}

TEST_CASE("one of two replicas leaves only in the epoch in which its leader was scrubbed") {
  const std::int32_t min_isr = GENERATE(1, 2);
  ThreeBrokers f({}, 1, min_isr);
  f.pass(2 * kSession, {1, 2});
  const auto report_scrubbed = [&](std::int32_t number, LeaderEpoch epoch) {
    const auto registered = f.controller.committed()->broker(NodeId(number))->epoch;
    REQUIRE(!f.run(ReportUnreadable{
                       NodeId(number), registered, {partition(0)}, {{partition(0), epoch}}})
                 .error);
  };
  const LeaderEpoch epoch = f.state(0).leader_epoch;
  REQUIRE(!report(f, 2).error);
  report_scrubbed(2, LeaderEpoch(epoch.value() + 1));
  REQUIRE(f.state(0).isr == nodes({1, 2}));
  report_scrubbed(2, epoch);
  REQUIRE(f.state(0).isr == (min_isr == 1 ? nodes({1}) : nodes({1, 2})));
}

}  // namespace millrace::controller
