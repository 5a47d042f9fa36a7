#include "controller/ops/moves.h"

#include "controller/metadata/reassignment.h"
#include "tests/unit/controller/ops/three_brokers.h"

namespace millrace::controller {
namespace {

/// Three brokers with a topic, and two more that have nothing yet.
struct FiveBrokers : ThreeBrokers {
  explicit FiveBrokers(std::int32_t min_isr = 2) : ThreeBrokers({}, 3, min_isr) {
    restart(4, 0);
    restart(5, 0);
  }

  std::optional<Error> move(std::int32_t index, std::optional<std::vector<NodeId>> replicas) {
    const auto result = run(MovePartitions{{{"t", PartitionIndex(index), std::move(replicas)}}});
    REQUIRE(!result.error);
    return result.items.at(0).error;
  }
  /// The leader requests this ISR.
  void set_isr(std::int32_t index, const std::vector<std::int32_t>& members) {
    const auto& now = state(index);
    IsrChange change{partition(index), now.leader_epoch, now.partition_epoch, {}};
    for (const auto number : members) change.isr.push_back({NodeId(number), epoch(number)});
    const auto leader = now.leader;
    const auto result = run(AlterPartitions{leader, epoch(leader.value()), {change}});
    REQUIRE(!result.isr_outcomes.at(0).error);
  }
  [[nodiscard]] BrokerEpoch epoch(std::int32_t number) const {
    return controller.committed()->broker(NodeId(number))->epoch;
  }
};

}  // namespace

TEST_CASE("a reassignment adds replicas, and removes the old ones when all are in sync") {
  FiveBrokers f;
  const auto made_at = f.controller.committed()->topic("t")->partitions_created_at[0];
  REQUIRE(!f.move(0, nodes({4, 5, 3})));
  REQUIRE(f.state(0).replicas == nodes({4, 5, 3, 1, 2}));
  REQUIRE(replicas_in(f.state(0), f.state(0).adding) == nodes({4, 5}));
  REQUIRE(replicas_in(f.state(0), f.state(0).removing) == nodes({1, 2}));
  REQUIRE(f.state(0).isr == nodes({1, 2, 3}));
  REQUIRE(f.state(0).leader == NodeId(1));
  REQUIRE(f.controller.committed()->topic("t")->partitions_created_at[0] > made_at);

  f.set_isr(0, {1, 2, 3, 4});
  REQUIRE(f.state(0).replicas.size() == 5);
  const auto before = f.state(0);
  f.set_isr(0, {1, 2, 3, 4, 5});
  REQUIRE(f.state(0).replicas == nodes({4, 5, 3}));
  REQUIRE(f.state(0).directories == std::vector{directory(4), directory(5), directory(3)});
  REQUIRE(!is_reassigning(f.state(0)));
  REQUIRE(f.state(0).isr.size() == 3);
  REQUIRE(f.state(0).leader == NodeId(4));
  REQUIRE(f.state(0).leader_epoch == LeaderEpoch(before.leader_epoch.value() + 1));
  REQUIRE(f.state(0).partition_epoch == PartitionEpoch(before.partition_epoch.value() + 1));
}

TEST_CASE("a leader that stays leads on, and min.insync.replicas follows the number of replicas") {
  FiveBrokers f;
  REQUIRE(!f.move(0, nodes({1})));
  REQUIRE(f.state(0).replicas == nodes({1}));
  REQUIRE(f.state(0).min_isr == 1);
  REQUIRE(!f.move(0, nodes({1, 2, 4})));
  REQUIRE(f.state(0).min_isr == 1);
  f.set_isr(0, {1, 2, 4});
  REQUIRE(f.state(0).min_isr == 2);
  REQUIRE(f.state(0).leader == NodeId(1));
  // Each removal of replicas raises the leader epoch, so a re-added replica is not taken for the
  // old.
  REQUIRE(f.state(0).leader_epoch == LeaderEpoch(1));
  REQUIRE(!f.move(0, nodes({4})));
  REQUIRE(f.state(0).min_isr == 1);
  REQUIRE(f.state(0).elr.empty());
  REQUIRE(f.state(0).leader == NodeId(4));
}

TEST_CASE("reordering the same replicas completes at once") {
  FiveBrokers f;
  REQUIRE(!f.move(0, nodes({2, 1, 3})));
  REQUIRE(f.state(0).replicas == nodes({2, 1, 3}));
  REQUIRE(!is_reassigning(f.state(0)));
  REQUIRE(f.state(0).leader == NodeId(1));  // until leaderships are given back
}

TEST_CASE("a reassignment can be cancelled, or get another target") {
  FiveBrokers f;
  REQUIRE(!f.move(0, nodes({4, 5, 3})));
  f.set_isr(0, {1, 2, 3, 4});
  REQUIRE(!f.move(0, std::nullopt));
  REQUIRE(f.state(0).replicas == nodes({3, 1, 2}));
  REQUIRE(f.state(0).isr.size() == 3);
  REQUIRE(!is_reassigning(f.state(0)));
  REQUIRE(f.move(0, std::nullopt)->code == ErrorCode::kNoReassignmentInProgress);

  REQUIRE(!f.move(1, nodes({4, 5})));
  REQUIRE(!f.move(1, nodes({4, 1})));
  REQUIRE(target_replicas(f.state(1)) == nodes({4, 1}));
  REQUIRE(original_replicas(f.state(1)) == nodes({1, 2, 3}));
}

TEST_CASE("a reassignment to a node that is down waits for the node") {
  FiveBrokers f;
  f.pass(kSession, {1, 2, 3, 4});
  REQUIRE(f.fenced(5));
  REQUIRE(!f.move(0, nodes({1, 5})));
  REQUIRE(f.state(0).replicas == nodes({1, 5, 2, 3}));
  REQUIRE(f.state(0).isr == nodes({1, 2, 3}));
  f.restart(5, 1);
  f.set_isr(0, {1, 2, 3, 5});
  REQUIRE(f.state(0).replicas == nodes({1, 5}));
}

TEST_CASE("a partition that is added during a reassignment gets the target number of replicas") {
  FiveBrokers f;
  REQUIRE(!f.move(0, nodes({4, 5})));
  REQUIRE(f.state(0).replicas.size() == 5);
  REQUIRE(!f.run(CreatePartitions{{{"t", 4, {}}}}).items[0].error);
  REQUIRE(f.state(3).replicas.size() == 2);
  REQUIRE(f.state(3).min_isr == 1);
}

TEST_CASE("a topic that has fewer replicas than its min.insync.replicas is altered as any other") {
  FiveBrokers f;
  const auto set = [&](const char* name, const char* value) {
    const ConfigChange change{name, ConfigOperation::kSet, value};
    return f.run(AlterConfigs{{{ConfigResource::kTopic, "t", {change}}}}).items.at(0).error;
  };
  REQUIRE(!set("min.insync.replicas", "3"));
  REQUIRE(f.state(0).min_isr == 3);
  for (std::int32_t i = 0; i < 3; ++i) REQUIRE(!f.move(i, nodes({1, 2})));
  REQUIRE(f.state(0).min_isr == 2);
  REQUIRE(!set("retention.ms", "5"));
  REQUIRE(f.state(0).min_isr == 2);
  REQUIRE(!f.move(0, nodes({1, 2, 3})));
  REQUIRE(f.state(0).min_isr == 2);
  f.set_isr(0, {1, 2, 3});
  REQUIRE(f.state(0).min_isr == 3);
}

TEST_CASE("an invalid reassignment changes nothing") {
  FiveBrokers f;
  const auto before = f.state(0);
  const auto refused = [&](std::vector<NodeId> replicas, std::string_view part) {
    const auto error = f.move(0, std::move(replicas));
    REQUIRE(error.has_value());
    INFO(error->message);
    REQUIRE(error->message.find(part) != std::string::npos);
    REQUIRE(f.state(0) == before);
  };
  refused({}, "without replicas");
  refused(nodes({1, 9}), "no broker 9");
  refused(nodes({1, 1}), "twice");
  REQUIRE(f.move(7, nodes({1}))->code == ErrorCode::kUnknownTopicOrPartition);
  const MovePartition one{"t", PartitionIndex(0), nodes({4})};
  MovePartitions factor{{one}, false};
  REQUIRE(f.run(factor).items.at(0).error->code == ErrorCode::kInvalidReplicationFactor);
  REQUIRE(f.state(0) == before);
  const auto twice = f.run(MovePartitions{{one, one}});
  REQUIRE(!twice.items.at(0).error);
  REQUIRE(twice.items.at(1).error->code == ErrorCode::kInvalidRequest);
}

}  // namespace millrace::controller
