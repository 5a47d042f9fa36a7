
#include "controller/ops/fencing.h"
#include "tests/unit/controller/ops/three_brokers.h"

namespace millrace::controller {

TEST_CASE("a silent broker is fenced when its session ends, in one transaction") {
  ThreeBrokers f;
  f.pass(kSession - std::chrono::milliseconds(500), {2, 3});
  REQUIRE(!f.fenced(1));
  REQUIRE(f.state(0).leader == NodeId(1));
  f.pass(std::chrono::milliseconds(500), {2, 3});
  REQUIRE(f.fenced(1));
  REQUIRE(f.state(0).leader == NodeId(2));
  REQUIRE(f.state(0).isr == nodes({2, 3}));
  REQUIRE(f.state(0).leader_epoch == LeaderEpoch(1));
  REQUIRE(f.state(1).leader == NodeId(2));
  REQUIRE(f.state(1).leader_epoch == LeaderEpoch(0));
  REQUIRE(f.controller.committed()->end_offset() == Offset(2));  // one entry after the image
  REQUIRE(f.controller.timed_out_heartbeats() == 1);
}

TEST_CASE("when all are gone at once the ISR is kept, and whoever is back first leads") {
  ThreeBrokers f;
  f.pass(kSession, {});
  for (std::int32_t i = 0; i < 3; ++i) {
    REQUIRE(f.fenced(i + 1));
    REQUIRE(f.state(i).isr.size() == 3);
    REQUIRE(f.state(i).leader == kNoNode);
  }
  f.unfence(1);
  for (std::int32_t i = 0; i < 3; ++i) REQUIRE(f.state(i).leader == NodeId(1));
  REQUIRE(f.beat(2).is_fenced);
  REQUIRE(f.fenced(2));  // a heartbeat does not unfence
}

TEST_CASE("a proven death is acted upon at once, for one rack") {
  ThreeBrokers f;
  REQUIRE(!f.run(ReportBrokerDeath{NodeId(1), broker(1, 5).incarnation}).is_fenced);
  REQUIRE(f.run(ReportBrokerDeath{NodeId(1), broker(1).incarnation}).is_fenced);
  REQUIRE(f.state(0).leader == NodeId(2));
  REQUIRE(!f.run(ReportBrokerDeath{NodeId(2), broker(2).incarnation}).is_fenced);
  require_refused(f.run(ReportBrokerDeath{NodeId(9), {}}), ErrorCode::kNotFound, "broker 9");
  Settings off;
  REQUIRE_OK(off.set("millrace.fast.fence.enable", "false"));
  ThreeBrokers careful(off);
  REQUIRE(!careful.run(ReportBrokerDeath{NodeId(1), broker(1).incarnation}).is_fenced);
}

TEST_CASE("a broker that would stop hands over and is fenced with the last move") {
  ThreeBrokers f;
  const auto result = f.beat(1, true);
  REQUIRE(result.may_shut_down);
  REQUIRE(f.entries == 1);
  REQUIRE(f.fenced(1));
  REQUIRE(f.state(0).leader == NodeId(2));
  REQUIRE(f.beat(1, true).may_shut_down);
  REQUIRE(f.entries == 1);
}

TEST_CASE("a broker whose fencing was refused is fenced by the next tick") {
  ThreeBrokers f;
  f.beat(1);
  const auto epoch = f.controller.committed()->broker(NodeId(1))->epoch;
  const auto output =
      f.controller.step(7, {BrokerHeartbeat{NodeId(1), epoch, Offset(0), true}}, f.now);
  REQUIRE(output.append.has_value());
  f.controller.on_append_failed({ErrorCode::kNoSpace, "no space"});
  REQUIRE(!f.fenced(1));
  REQUIRE(f.tick());
  REQUIRE(f.fenced(1));
}

TEST_CASE("many leaderships are handed over in batches") {
  constexpr auto kPartitions = static_cast<std::int32_t>(3 * (kHandOverMax + 5));
  ThreeBrokers f({}, kPartitions);
  const auto led = [&] {
    std::size_t count = 0;
    for (std::int32_t i = 0; i < kPartitions; ++i) count += f.state(i).leader == NodeId(1) ? 1 : 0;
    return count;
  };
  auto result = f.beat(1, true);
  REQUIRE(!result.may_shut_down);
  REQUIRE(!result.is_fenced);
  REQUIRE(led() == 5);
  REQUIRE(*f.controller.next_deadline() == f.now + kHandOverPause);
  f.now += kHandOverPause;
  REQUIRE(f.tick());
  REQUIRE(led() == 0);
  REQUIRE(f.fenced(1));
  REQUIRE(f.beat(1, true).may_shut_down);
  REQUIRE(!f.tick());
  REQUIRE(f.controller.timed_out_heartbeats() == 0);  // it was not silent
}

TEST_CASE("what only the leaving broker has does not hold it back") {
  ThreeBrokers f;
  f.pass(kSession, {1});  // alone in every ISR that it led
  REQUIRE(f.beat(1, true).may_shut_down);
  REQUIRE(f.state(0).isr == nodes({1}));
  REQUIRE(f.state(0).leader == kNoNode);
}

TEST_CASE("the last of an ISR is kept, and leads when it is back") {
  ThreeBrokers f;
  f.pass(kSession, {3});
  f.pass(kSession, {});
  REQUIRE(f.state(0).isr == nodes({3}));
  f.unfence(1);
  REQUIRE(f.state(0).leader == kNoNode);
  f.unfence(3);
  REQUIRE(f.state(0).leader == NodeId(3));
}

TEST_CASE("with a larger minimum those who left last are eligible") {
  ThreeBrokers f({}, 1, 2);
  f.pass(kSession, {2, 3});
  REQUIRE(f.state(0).isr == nodes({2, 3}));
  REQUIRE(f.state(0).elr.empty());  // two of them go on committing
  f.pass(kSession, {3});
  REQUIRE(f.state(0).isr == nodes({3}));
  REQUIRE(f.state(0).elr == nodes({2}));
  f.pass(kSession, {});
  f.unfence(1);
  REQUIRE(f.state(0).leader == kNoNode);
  f.unfence(2);
  REQUIRE(f.state(0).leader == NodeId(2));
  REQUIRE(f.state(0).isr == nodes({2}));
  REQUIRE(f.state(0).elr == nodes({3}));
}

TEST_CASE("who leaves in order leaves the ISR with its fence") {
  ThreeBrokers f({}, 3, 2);
  REQUIRE(f.beat(1, true).may_shut_down);
  for (std::int32_t i = 0; i < 3; ++i) {
    REQUIRE(f.state(i).isr.size() == 2);
    REQUIRE(f.state(i).leader != NodeId(1));
  }
}

TEST_CASE("leadership goes back to the first replica when it has served for a while") {
  ThreeBrokers f;
  const auto join = [&](std::int32_t index, std::int32_t number) {
    const auto& state = f.state(index);
    IsrChange change{partition(index), state.leader_epoch, state.partition_epoch, {}};
    for (const auto id : state.replicas)
      change.isr.push_back({id, f.controller.committed()->broker(id)->epoch});
    const auto leader = f.controller.committed()->broker(state.leader);
    REQUIRE(!f.run(AlterPartitions{leader->id, leader->epoch, {change}}).isr_outcomes[0].error);
    REQUIRE(f.state(index).isr.size() == 3);
    REQUIRE(f.state(index).leader != NodeId(number));
  };
  f.pass(kSession, {2, 3});
  f.restart(1, 1);
  f.pass(kSteadyAfter * 2, {1, 2, 3});
  REQUIRE(f.state(0).leader == NodeId(2));  // it is not in sync
  join(0, 1);
  f.pass(kPreferredElectionInterval, {1, 2, 3});
  REQUIRE(f.state(0).leader == NodeId(1));

  f.pass(kSession, {2, 3});
  f.restart(1, 2);
  join(0, 1);
  f.pass(kSteadyAfter - std::chrono::seconds(1), {1, 2, 3});
  REQUIRE(f.state(0).leader == NodeId(2));  // it may go again
  f.pass(kPreferredElectionInterval + std::chrono::seconds(2), {1, 2, 3});
  REQUIRE(f.state(0).leader == NodeId(1));
  REQUIRE(f.state(0).isr.size() == 3);
}

TEST_CASE("a new leader of the quorum grants everybody a full session") {
  ThreeBrokers f;
  f.pass(kSession - std::chrono::milliseconds(500), {});
  REQUIRE(f.controller.resign().empty());
  f.controller.become_active(f.now);
  f.pass(kSession - std::chrono::milliseconds(500), {});
  REQUIRE(!f.fenced(1));
  f.pass(std::chrono::milliseconds(500), {});
  REQUIRE(f.fenced(1));
}

}  // namespace millrace::controller
