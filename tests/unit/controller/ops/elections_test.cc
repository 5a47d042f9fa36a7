#include "tests/unit/controller/ops/three_brokers.h"

namespace millrace::controller {
namespace {

std::optional<Error> elect(ThreeBrokers& f, std::int32_t index, bool is_unclean) {
  const auto result = f.run(ElectLeaders{{{"t", PartitionIndex(index)}}, is_unclean});
  REQUIRE(!result.error);
  return result.items.at(0).error;
}

}  // namespace

TEST_CASE("an election brings back the preferred leader") {
  ThreeBrokers f;
  REQUIRE(elect(f, 0, false)->code == ErrorCode::kElectionNotNeeded);
  f.pass(kSession, {2, 3});
  REQUIRE(f.state(0).leader == NodeId(2));
  REQUIRE(elect(f, 0, false)->code == ErrorCode::kPreferredLeaderNotAvailable);
  f.restart(1, 1);
  const auto& now = f.state(0);
  const auto epoch = f.controller.committed()->broker(NodeId(2))->epoch;
  IsrChange change{partition(0), now.leader_epoch, now.partition_epoch, {}};
  for (const auto id : {1, 2, 3})
    change.isr.push_back({NodeId(id), f.controller.committed()->broker(NodeId(id))->epoch});
  REQUIRE(!f.run(AlterPartitions{NodeId(2), epoch, {change}}).isr_outcomes[0].error);
  const auto before = f.state(0).leader_epoch;
  REQUIRE(!elect(f, 0, false));
  REQUIRE(f.state(0).leader == NodeId(1));
  REQUIRE(f.state(0).leader_epoch > before);
  REQUIRE(elect(f, 9, false)->code == ErrorCode::kUnknownTopicOrPartition);
}

TEST_CASE("an unclean election is only for a partition without an eligible leader") {
  ThreeBrokers f({}, 3, 2);
  REQUIRE(elect(f, 0, true)->code == ErrorCode::kElectionNotNeeded);
  // Broker 1 is the last member of the ISR, and dies.
  const auto epoch = f.controller.committed()->broker(NodeId(1))->epoch;
  const auto& state = f.state(0);
  const IsrChange alone{
      partition(0), state.leader_epoch, state.partition_epoch, {{NodeId(1), epoch}}};
  REQUIRE(!f.run(AlterPartitions{NodeId(1), epoch, {alone}}).isr_outcomes[0].error);
  for (const auto number : {2, 3}) {
    REQUIRE(!f.run(UnfenceBroker{NodeId(number),
                                 broker(number).incarnation,
                                 {partition(0), partition(1), partition(2)}})
                 .error);
  }
  f.pass(kSession, {2, 3});
  REQUIRE(f.state(0).leader == kNoNode);
  const auto made_at = f.controller.committed()->topic("t")->partitions_created_at[0];
  REQUIRE(!elect(f, 0, true));
  REQUIRE(f.state(0).leader == NodeId(2));
  REQUIRE(f.state(0).isr == nodes({2}));
  REQUIRE(f.state(0).elr.empty());  // broker 1's log no longer counts
  // The new leader may have to start with an empty log.
  REQUIRE(f.controller.committed()->topic("t")->partitions_created_at[0] > made_at);
  f.pass(kSession, {});
  REQUIRE(elect(f, 0, true)->code == ErrorCode::kEligibleLeadersNotAvailable);
}

}  // namespace millrace::controller
