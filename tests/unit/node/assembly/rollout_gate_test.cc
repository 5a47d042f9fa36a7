#include "node/assembly/rollout_gate.h"

#include "tests/support/contains.h"
#include "tests/unit/controller/ops/three_brokers.h"

namespace millrace::node {

namespace {

TEST_CASE("a rollout waits for the node's vote and replicas, and only once") {
  const NodeId node(3);
  const controller::ImagePtr in_sync = controller::ThreeBrokers::image(2);
  controller::Partition state = *in_sync->partition(controller::partition(0));
  state.isr = {NodeId(1), NodeId(2)};
  const auto image = [&] {
    return controller::apply_records(*in_sync,
                                     {controller::PartitionRecord{controller::partition(0), state}})
        .value();
  };
  RolloutGate gate;
  REQUIRE_CONTAINS(gate.check(node, *in_sync, VoteState::kOfOtherDisk), "remove-voter --node 3");
  REQUIRE_CONTAINS(gate.check(node, *in_sync, VoteState::kRequested), "not got its vote");
  REQUIRE_CONTAINS(gate.check(node, *in_sync, VoteState::kDiscounted), "does not count");
  REQUIRE_CONTAINS(gate.check(node, *image(), VoteState::kCounts), "(1 left)");

  SECTION("the replica has caught up") {
    REQUIRE(gate.check(node, *in_sync, VoteState::kCounts).empty());
  }
  SECTION("a reassignment adds the replica") {
    state.adding = 0b100;
  }
  SECTION("the partition has no leader") {
    state.leader = kNoNode;
  }
  REQUIRE(gate.check(node, *image(), VoteState::kNotWanted).empty());
}

}  // namespace

}  // namespace millrace::node
