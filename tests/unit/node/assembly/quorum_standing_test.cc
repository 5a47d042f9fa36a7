#include "node/assembly/quorum_standing.h"

#include "tests/support/catch.h"

namespace millrace::node {

TEST_CASE("what a node knows of a quorum without a leader") {
  const std::vector<NodeId> voters{NodeId(1), NodeId(2), NodeId(3)};
  const struct {
    QuorumStanding standing;
    const char* text;
  } cases[] = {
      {{NodeId(2), 7, voters, {}},
       "node 2, at epoch 7 of voters 1, 2, 3, does not reach 1, 3: start the nodes that are down, "
       "or check the network"},
      {{NodeId(2), 7, voters, {NodeId(3), NodeId(9)}},
       "node 2, at epoch 7 of voters 1, 2, 3, does not reach 1: start the nodes that are down, or "
       "check the network"},
      {{NodeId(2), 7, voters, {NodeId(1), NodeId(3)}},
       "node 2, at epoch 7 of voters 1, 2, 3, reaches all of them, which are to elect a leader"},
      {{NodeId(2), 7, voters, {NodeId(1), NodeId(3)}, "", {NodeId(2), NodeId(3)}},
       "node 2, at epoch 7 of voters 1, 2, 3, finds a new disk without a vote in 2, 3: start a "
       "majority of the voters with their old disks; if those are lost, see "
       "docs/operations/recovery.md"},
      {{NodeId(1), 1, {NodeId(1)}, {}},
       "node 1, at epoch 1 of voters 1, reaches all of them, which are to elect a leader"},
      {{NodeId(4), 0, {}, {}},
       "node 4 has not heard of any voter yet, where controller.quorum.voters and "
       "controller.quorum.bootstrap.servers say that they are"},
  };
  for (const auto& each : cases) REQUIRE(describe(each.standing) == each.text);
}

}  // namespace millrace::node
