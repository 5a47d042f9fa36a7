#include "controller/election/election.h"

#include <algorithm>
#include <map>
#include <set>

#include "base/random.h"
#include "controller/metadata/leadership.h"
#include "tests/support/catch.h"

namespace millrace::controller {
namespace {

using Nodes = std::vector<std::int32_t>;

std::vector<NodeId> ids(const Nodes& numbers) {
  std::vector<NodeId> nodes;
  for (const auto number : numbers) nodes.emplace_back(number);
  return nodes;
}
Partition state(const Nodes& replicas, const Nodes& isr, std::int32_t leader) {
  Partition partition;
  partition.replicas = ids(replicas);
  partition.isr = ids(isr);
  partition.leader = NodeId(leader);
  partition.leader_epoch = LeaderEpoch(7);
  partition.partition_epoch = PartitionEpoch(9);
  for (const auto number : replicas) {
    partition.directories.emplace_back(Uuid({static_cast<std::uint8_t>(number)}));
  }
  return partition;
}
IsAlive alive(const Nodes& numbers) {
  return [numbers](NodeId id) {
    return std::find(numbers.begin(), numbers.end(), id.value()) != numbers.end();
  };
}
bool holds(const std::vector<NodeId>& nodes, NodeId id) {
  return std::find(nodes.begin(), nodes.end(), id) != nodes.end();
}

}  // namespace

TEST_CASE("who leads when brokers die and return") {
  struct Row {
    Partition before;
    Nodes alive;  // the others leave
    Nodes isr;    // afterwards
    std::int32_t leader;
    bool changes = true;
  };
  const Row rows[] = {
      {state({1, 2, 3}, {1, 2, 3}, 1), {1, 2, 3}, {1, 2, 3}, 1, false},
      {state({1, 2, 3}, {1, 2, 3}, 2), {1, 2, 3}, {1, 2, 3}, 2, false},  // need not be preferred
      {state({1, 2, 3}, {1, 2, 3}, 1), {2, 3}, {2, 3}, 2},
      {state({1, 2, 3}, {3, 2, 1}, 1), {2, 3}, {3, 2}, 2},  // the order is the assignment's
      {state({1, 2, 3}, {1, 2, 3}, 1), {1, 3}, {1, 3}, 1},
      {state({1, 2, 3}, {1, 3}, 1), {2, 3}, {3}, 3},
      {state({1, 2, 3}, {1}, 1), {2, 3}, {1}, -1},  // never an unclean election
      {state({1, 2, 3}, {1}, -1), {2, 3}, {1}, -1, false},
      {state({1, 2, 3}, {1}, -1), {1, 2, 3}, {1}, 1},       // it is back
      {state({1, 2, 3}, {2, 1, 3}, 1), {}, {2, 1, 3}, -1},  // any of them will do
      {state({1, 2, 3}, {2, 3}, -1), {}, {2, 3}, -1, false},
      {state({1, 2, 3}, {}, -1), {1, 2, 3}, {}, -1, false},
  };
  for (std::size_t i = 0; i < std::size(rows); ++i) {
    INFO("row " << i);
    const auto& row = rows[i];
    const auto after = elected(row.before, alive(row.alive), alive(row.alive));
    REQUIRE(after.has_value() == row.changes);
    if (!after) continue;
    REQUIRE(after->isr == ids(row.isr));
    REQUIRE(after->leader == NodeId(row.leader));
  }
}

TEST_CASE("who was in sync last may lead when nobody in sync lives") {
  struct Row {
    Nodes isr, elr;
    std::int32_t leader;
    Nodes alive;
    Nodes isr_after, elr_after;
    std::int32_t leader_after;
  };
  const Row rows[] = {
      {{1}, {3, 2}, 1, {2, 3}, {2}, {1, 3}, 2},   // by the order of the assignment
      {{1}, {3}, 1, {2, 3}, {3}, {1}, 3},         // 2 is not eligible
      {{1}, {2, 3}, 1, {1, 2}, {1}, {2, 3}, 1},   // in sync comes first
      {{1}, {3}, 1, {2}, {1}, {3}, -1},           // nobody else, ever
      {{}, {2}, -1, {1, 2, 3}, {2}, {}, 2},       // the last in sync lost its records
      {{1, 2}, {}, 1, {3}, {1, 2}, {}, -1},       // both died at once
      {{1, 2, 3}, {}, 1, {3}, {3}, {1, 2}, 3},    // no commit since
      {{1, 2, 3}, {}, 1, {2, 3}, {2, 3}, {}, 2},  // 2 and 3 commit without 1
  };
  for (std::size_t i = 0; i < std::size(rows); ++i) {
    INFO("row " << i);
    const auto& row = rows[i];
    auto partition = state({1, 2, 3}, row.isr, row.leader);
    partition.elr = ids(row.elr);
    partition.min_isr = 2;
    if (const auto now = elected(partition, alive(row.alive), alive(row.alive)))
      lead(partition, *now);
    REQUIRE(partition.leader == NodeId(row.leader_after));
    REQUIRE(partition.isr == ids(row.isr_after));
    REQUIRE(partition.elr == ids(row.elr_after));
  }
}

TEST_CASE("a replica that lost its records is out of the ISR even as the last") {
  const DirectoryId fresh(Uuid({99}));
  const auto one_less = without(state({1, 2}, {1, 2}, 1), NodeId(1), fresh, alive({2}));
  REQUIRE(one_less->isr == ids({2}));
  REQUIRE(one_less->leader == NodeId(2));
  REQUIRE(one_less->directories.front() == fresh);
  REQUIRE(one_less->leader_epoch == LeaderEpoch(8));
  REQUIRE(one_less->partition_epoch == PartitionEpoch(10));
  const auto none = without(state({1, 2}, {1}, -1), NodeId(1), fresh, alive({1, 2}));
  REQUIRE(none->isr.empty());
  REQUIRE(none->leader == kNoNode);
  REQUIRE(!without(*none, NodeId(1), fresh, alive({1, 2})));
  REQUIRE(!elected(*none, alive({1, 2}), alive({1, 2})));
}

TEST_CASE("leadership is handed over to another member only") {
  const auto moved = handed_over(state({1, 2, 3}, {1, 3}, 1), NodeId(1), alive({1, 2, 3}));
  REQUIRE(moved->leader == NodeId(3));
  REQUIRE(moved->isr == ids({1, 3}));
  REQUIRE(!handed_over(state({1, 2}, {1}, 1), NodeId(1), alive({1, 2})));
  REQUIRE(!handed_over(state({1, 2}, {1, 2}, 1), NodeId(1), alive({1})));
  REQUIRE(!handed_over(state({1, 2}, {1, 2}, 2), NodeId(1), alive({1, 2})));
}

TEST_CASE("leadership goes back to the first replica alone") {
  const auto back = preferred_leadership(state({1, 2, 3}, {1, 3}, 3), alive({1, 3}));
  REQUIRE(back->leader == NodeId(1));
  REQUIRE(back->isr == ids({1, 3}));
  REQUIRE(!preferred_leadership(state({1, 2, 3}, {1, 3}, 1), alive({1, 3})));
  REQUIRE(!preferred_leadership(state({1, 2, 3}, {1, 3}, 3), alive({2, 3})));
  REQUIRE(!preferred_leadership(state({1, 2, 3}, {2, 3}, 3), alive({1, 2, 3})));
  REQUIRE(!preferred_leadership(state({1, 2, 3}, {1, 3}, -1), alive({1, 3})));
}

/// Records are numbers; a commit takes those in the ISR, at least min_isr of them.
TEST_CASE("whatever dies and returns, who leads has every committed record") {
  for (std::uint64_t seed = 0; seed < 3000; ++seed) {
    INFO("seed " << seed);
    Random random(seed);
    auto partition = state({1, 2, 3}, {1, 2, 3}, 1);
    partition.min_isr = 1 + static_cast<std::int32_t>(random.below(3));
    std::set<NodeId> living{NodeId(1), NodeId(2), NodeId(3)};
    std::map<NodeId, int> has;
    int committed = 0;
    const auto is_alive = [&](NodeId id) { return living.count(id) != 0; };
    for (int i = 0; i < 30; ++i) {
      const NodeId id(static_cast<std::int32_t>(1 + random.below(3)));
      if (living.erase(id) == 0) living.insert(id);
      const auto before = partition;
      if (const auto now = elected(before, is_alive, is_alive)) lead(partition, *now);
      REQUIRE(!partition.isr.empty());
      REQUIRE((partition == before) == (partition.partition_epoch == before.partition_epoch));
      REQUIRE((partition.leader == before.leader) ==
              (partition.leader_epoch == before.leader_epoch));
      REQUIRE(!elected(partition, is_alive, is_alive));
      const bool commits = partition.isr.size() >= static_cast<std::size_t>(partition.min_isr);
      if (commits) REQUIRE(partition.elr.empty());
      if (partition.leader == kNoNode) continue;
      REQUIRE(holds(partition.isr, partition.leader));
      REQUIRE(is_alive(partition.leader));
      REQUIRE(has[partition.leader] == committed);
      // Somebody caught up, and its leader proposed it.
      if (is_alive(id) && !holds(partition.isr, id) && random.chance(1, 2)) {
        has[id] = committed;
        auto isr = partition.isr;
        isr.push_back(id);
        lead(partition, {{}, partition.leader, isr});
      }
      if (partition.isr.size() < static_cast<std::size_t>(partition.min_isr)) continue;
      ++committed;
      for (const auto member : partition.isr) has[member] = committed;
    }
  }
}

}  // namespace millrace::controller
