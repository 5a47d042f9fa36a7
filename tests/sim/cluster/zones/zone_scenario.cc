#include "tests/sim/cluster/zones/zone_scenario.h"

#include <fmt/format.h>

#include <algorithm>

#include "controller/metadata/leadership.h"

namespace millrace::sim {
namespace {

using std::chrono::seconds;

constexpr int kZoneFaults = 2;

int zone_of(NodeId node) {
  return node.value() % 3;
}

bool has_full_isr(const controller::Partition& state) {
  return state.isr.size() == state.replicas.size();
}

bool is_at_rest(const controller::Partition& state) {
  return has_full_isr(state) && state.leader == state.replicas.front();
}

}  // namespace

void ZoneScenario::inject_faults() {
  cluster_.quorum().place_on_voters(cluster_.network());
  if (random_.chance(2, 3)) cluster_.quorum().move();
  for (int i = 0; i < kZoneFaults; ++i) {
    cluster_.run_for(
        Duration(random_.between(Duration(seconds(3)).count(), Duration(seconds(4)).count())));
    random_.chance(1, 5) ? spike() : cut();
    expect_within(
        seconds(30), [&] { return holds_everywhere(is_at_rest); },
        "Z3: the cluster does not recover from a fault");
  }
}

/// Most cuts hit the leader of the first partition.
ZoneScenario::Cut ZoneScenario::draw_cut() {
  const controller::Partition state =
      *cluster_.image().partition({cluster_.clients().topic_id, PartitionIndex(0)});
  const auto& brokers = cluster_.clients().brokers;
  const NodeId node = state.leader != kNoNode && random_.chance(3, 4)
                          ? state.leader
                          : brokers[random_.below(brokers.size())];
  const int zone = zone_of(node);
  const int other = (zone + static_cast<int>(random_.between(1, 2))) % 3;
  const NodeId controller = cluster_.quorum().leader();
  const std::uint64_t some = random_.next();
  const std::uint64_t bits = some & random_.next();
  // The first partition has its replicas on the voters, and the second has none there.
  const controller::Partition any = *cluster_.image().partition(
      {cluster_.clients().topic_id, PartitionIndex(static_cast<std::int32_t>(some % 2))});
  const std::vector<Cut> cuts{
      {"a zone", [=](NodeId a, NodeId b) { return zone_of(a) == zone && zone_of(b) != zone; }},
      {"two zones from each other",
       [=](NodeId a, NodeId b) { return zone_of(a) == zone && zone_of(b) == other; }},
      {"a node", [=](NodeId a, NodeId) { return a == node; }},
      {"a node from the other zones",
       [=](NodeId a, NodeId b) { return a == node && zone_of(b) != zone; }},
      {"a node from the controller",
       [=](NodeId a, NodeId b) { return a == node && b == controller; }},
      {"a leader from its followers",
       [=](NodeId a, NodeId b) {
         return a == any.leader && controller::contains(any.replicas, b);
       }},
      {"all zones", [](NodeId a, NodeId b) { return zone_of(a) < zone_of(b); }, false},
      {"random links",
       [=](NodeId a, NodeId b) { return (bits >> (a.value() * 8 + b.value()) & 1U) != 0; }, false},
  };
  return cuts[random_.below(cuts.size())];
}

void ZoneScenario::cut() {
  constexpr std::array kDirections{"outgoing", "incoming", "both ways"};
  const Cut cut = draw_cut();
  const auto direction = random_.below(kDirections.size());
  const std::string what = fmt::format("a cut of {}, {}", cut.name, kDirections[direction]);
  const NodeId controller = cluster_.quorum().leader();
  const MonotonicTime began = now();
  if (cluster_.plan().has_only_zone_faults) cluster_.leases().begin_fault(began, node::kLeaseTime);
  for_each_link(cut.links, [&](NodeId a, NodeId b) {
    cluster_.say(fmt::format("{}: {} and {}; the controller is {}", what, a.value(), b.value(),
                             controller.value()));
    if (direction != 1) cluster_.network().cut(a, b);
    if (direction != 0) cluster_.network().cut(b, a);
  });
  // A partition may also stop only when its leader is fenced.
  cluster_.run_for(seconds(8));
  if (cut.leaves_majority) {
    const Duration limit = seconds(cluster_.quorum().leader() == controller ? 10 : 15);
    expect_within(
        began + limit - now(), [&, since = now()] { return workload_.has_written(1, since); },
        "Z3: a partition is stuck after " + what);
  }
  cluster_.run_for(seconds(random_.between(0, 7)));
  cluster_.network().heal();
}

void ZoneScenario::spike() {
  // A heartbeat from the last moments of a cut can move a leader after the cut has ended.
  expect_within(
      seconds(30), [&] { return holds_everywhere(is_at_rest); },
      "Z3: the preferred leaders do not return");
  cluster_.run_for(seconds(1));  // a spike in the middle of their hand-over could lose records
  const int zone = static_cast<int>(random_.below(4));  // 3: between all zones
  const Duration length = std::chrono::milliseconds(random_.between(1'000, 3'000));
  const auto leader_changes = cluster_.oracle().leader_changes();
  cluster_.say(
      fmt::format("a spike of {} ms in zone {}", length / std::chrono::milliseconds(1), zone));
  if (cluster_.plan().has_only_zone_faults) cluster_.leases().begin_fault(now(), Duration(0));
  for_each_link(
      [=](NodeId a, NodeId b) {
        return zone_of(a) != zone_of(b) && (zone == 3 || zone_of(a) == zone || zone_of(b) == zone);
      },
      [&](NodeId a, NodeId b) { cluster_.network().hold(a, b, now() + length); });
  cluster_.run_for(length + seconds(5));
  expect_within(
      Duration(0), [&] { return holds_everywhere(has_full_isr); },
      "Z4: an ISR is not full 5 s after a spike");
  expect_within(
      Duration(0), [&] { return cluster_.oracle().leader_changes() == leader_changes; },
      "Z4: a spike has moved a leader");
}

void ZoneScenario::for_each_link(const Links& links,
                                 const std::function<void(NodeId, NodeId)>& action) const {
  for (const NodeId from : cluster_.clients().brokers) {
    for (const NodeId to : cluster_.clients().brokers) {
      if (from != to && links(from, to)) action(from, to);
    }
  }
}

void ZoneScenario::expect_within(Duration time, const std::function<bool()>& condition,
                                 const std::string& violation) const {
  if (cluster_.plan().has_only_zone_faults && !cluster_.run_until(time, condition))
    cluster_.violate(violation);
}

bool ZoneScenario::holds_everywhere(bool (*condition)(const controller::Partition&)) const {
  return std::ranges::all_of(cluster_.image().topics(), [&](const auto* topic) {
    return std::all_of(topic->partitions.begin(), topic->partitions.end(), condition);
  });
}

}  // namespace millrace::sim
