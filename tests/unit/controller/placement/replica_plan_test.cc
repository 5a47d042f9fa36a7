#include "controller/placement/replica_plan.h"

#include <algorithm>
#include <set>

#include "base/random.h"
#include "tests/support/catch.h"

namespace millrace::controller {
namespace {

std::vector<ReplicaHost> hosts(int count, int racks) {
  std::vector<ReplicaHost> all;
  for (int i = 1; i <= count; ++i)
    all.push_back({NodeId(i), racks == 0 ? "" : "az-" + std::to_string(i % racks), true});
  return all;
}

PlacedPartition on(int partition, std::initializer_list<int> nodes) {
  PlacedPartition placed{"t", PartitionIndex(partition), {}};
  for (const int node : nodes) placed.replicas.emplace_back(node);
  return placed;
}

/// Returns `all` with the assignments in `changed` applied.
std::vector<PlacedPartition> after(std::vector<PlacedPartition> all,
                                   const std::vector<PlacedPartition>& changed) {
  for (auto& each : all) {
    for (const auto& move : changed) {
      if (move.topic == each.topic && move.partition == each.partition) each = move;
    }
  }
  return all;
}

std::map<NodeId, int> counts(const std::vector<PlacedPartition>& all) {
  std::map<NodeId, int> on_node;
  for (const auto& each : all) {
    for (const auto id : each.replicas) ++on_node[id];
  }
  return on_node;
}

}  // namespace

TEST_CASE("a topic gets more replicas in other racks, and gives up those that share one") {
  ReplicaPlan more(hosts(4, 3), {on(0, {1}), on(1, {2})});
  REQUIRE(more.set_factor("t", 3));
  for (const auto& each : more.moves()) {
    REQUIRE(each.replicas.size() == 3);
    std::set<int> racks;
    for (const auto id : each.replicas) racks.insert(id.value() % 3);
    REQUIRE(racks.size() == 3);
  }
  REQUIRE(more.moves().size() == 2);
  ReplicaPlan fewer(hosts(4, 3), {on(0, {1, 4, 2})});  // 1 and 4 share a rack
  REQUIRE(fewer.set_factor("t", 2));
  REQUIRE(fewer.moves() == std::vector{on(0, {1, 2})});
  auto with_dead = hosts(3, 3);
  with_dead[0].accepts_replicas = false;
  ReplicaPlan without_dead(with_dead, {on(0, {1, 2, 3})});
  REQUIRE(without_dead.set_factor("t", 2));
  REQUIRE(without_dead.moves() == std::vector{on(0, {2, 3})});
  ReplicaPlan too_many(hosts(2, 0), {on(0, {1})});
  REQUIRE_FALSE(too_many.set_factor("t", 3));
}

TEST_CASE("a node that leaves is replaced in its place, by one in its rack where there is one") {
  ReplicaPlan plan(hosts(4, 3), {on(0, {1, 2, 3}), on(1, {2, 3, 4}), on(2, {2, 3, 1})});
  REQUIRE(plan.drain(NodeId(1)).empty());
  REQUIRE(plan.moves() == std::vector{on(0, {4, 2, 3}), on(2, {2, 3, 4})});
  ReplicaPlan stuck(hosts(3, 3), {on(0, {1, 2, 3}), on(1, {1})});
  REQUIRE(stuck.drain(NodeId(1)) == std::vector{on(0, {1, 2, 3})});
  REQUIRE(stuck.moves().size() == 1);
}

TEST_CASE(
    "a balanced placement stays as it is, and one after nodes joined moves as little as it can") {
  std::vector<PlacedPartition> all;
  for (int i = 0; i < 12; ++i) all.push_back(on(i, {i % 3 + 1, (i + 1) % 3 + 1, (i + 2) % 3 + 1}));
  ReplicaPlan balance(hosts(3, 3), all);
  balance.balance();
  REQUIRE(balance.moves().empty());

  ReplicaPlan joined(hosts(6, 3), all);
  joined.balance();
  const auto now = after(all, joined.moves());
  std::size_t moved = 0;
  for (std::size_t i = 0; i < all.size(); ++i) {
    for (const auto id : now[i].replicas) {
      const auto& old = all[i].replicas;
      moved += std::find(old.begin(), old.end(), id) == old.end() ? 1 : 0;
    }
  }
  REQUIRE(moved == 18);  // half of 36: the share of the three new nodes
  for (const auto& [id, count] : counts(now)) REQUIRE(count == 6);
}

TEST_CASE("a topic of few partitions is spread as well as one of many") {
  std::vector<PlacedPartition> all;
  for (int i = 0; i < 50; ++i) all.push_back(on(i, {1, 2, 3}));
  for (int i = 0; i < 6; ++i) {
    all.push_back(on(i, {1, 2, 3}));
    all.back().topic = "small";
  }
  ReplicaPlan plan(hosts(6, 3), all);
  plan.balance();
  std::set<NodeId> nodes;
  for (const auto& each : after(all, plan.moves())) {
    if (each.topic == "small") nodes.insert(each.replicas.begin(), each.replicas.end());
  }
  REQUIRE(nodes.size() == 6);
  REQUIRE(plan.moves().size() <= 84);
}

TEST_CASE("a topic that is spread well stays so, and leaders are spread for each topic") {
  // Nodes 1 and 4 share a rack, so node 4 cannot take over a replica from node 2 or 3 if node 1 has
  // that partition too.
  std::vector<ReplicaHost> four = hosts(3, 3);
  four.push_back({NodeId(4), "az-1", true});
  std::vector<PlacedPartition> all;
  for (int i = 0; i < 6; ++i) {
    all.push_back(on(i, {1, 2, 3}));
    all.back().topic = "three";
  }
  for (int i = 0; i < 4; ++i) all.push_back(on(i, {i + 1}));
  ReplicaPlan plan(four, all);
  plan.balance();
  std::set<NodeId> nodes;
  std::map<NodeId, int> leaders;
  for (const auto& each : after(all, plan.moves())) {
    if (each.topic == "t") nodes.insert(each.replicas[0]);
    if (each.topic == "three") ++leaders[each.replicas[0]];
  }
  REQUIRE(nodes.size() == 4);
  REQUIRE(leaders.size() >= 3);
  for (const auto& [id, count] : leaders) REQUIRE(count <= 3);
}

TEST_CASE("plans keep what they promise, whatever the cluster") {
  for (std::uint64_t seed = 0; seed < 300; ++seed) {
    CAPTURE(seed);
    Random random(seed);
    auto nodes = hosts(static_cast<int>(random.between(2, 8)), static_cast<int>(random.below(4)));
    std::vector<PlacedPartition> all;
    for (int i = 0; i < random.between(1, 30); ++i) {
      PlacedPartition one{random.chance(1, 2) ? "t" : "u", PartitionIndex(i), {}};
      for (const auto& node : nodes)
        if (random.chance(1, 2)) one.replicas.push_back(node.id);
      if (one.replicas.empty()) one.replicas.push_back(nodes[0].id);
      all.push_back(one);
    }
    if (random.chance(1, 4)) nodes[0].accepts_replicas = false;
    ReplicaPlan plan(nodes, all);
    const bool leaves = random.chance(1, 2);
    std::vector<PlacedPartition> stuck;
    if (leaves) stuck = plan.drain(nodes.back().id);
    plan.balance();
    const auto now = after(all, plan.moves());
    for (std::size_t i = 0; i < now.size(); ++i) {
      const auto& replicas = now[i].replicas;
      REQUIRE(replicas.size() == all[i].replicas.size());
      REQUIRE(std::set(replicas.begin(), replicas.end()).size() == replicas.size());
      for (const auto id : replicas) {
        const auto& old = all[i].replicas;
        const bool is_new = std::find(old.begin(), old.end(), id) == old.end();
        REQUIRE_FALSE((is_new && id == nodes[0].id && !nodes[0].accepts_replicas));
        const bool is_stuck = std::any_of(stuck.begin(), stuck.end(), [&](const auto& each) {
          return each.partition == now[i].partition;
        });
        REQUIRE((!leaves || id != nodes.back().id || is_stuck));
      }
    }
    ReplicaPlan again(nodes, now);
    if (!leaves) {
      again.balance();
      REQUIRE(again.moves().empty());
    }
  }
}

}  // namespace millrace::controller
