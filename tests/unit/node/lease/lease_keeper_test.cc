#include "node/lease/lease_keeper.h"

#include "tests/unit/controller/ops/three_brokers.h"

namespace millrace::node {
namespace {

using controller::nodes;
using std::chrono::seconds;

/// The monitors of three voters, and the lease of node 1.
struct LeaseBench {
  LeaseBench() {
    for (const NodeId id : voters) {
      const IncarnationId incarnation = controller::broker(id.value()).incarnation;
      const auto send = [this, id, incarnation](NodeId to, const PeerStatus& status) {
        if (cut_off.contains(id) || cut_off.contains(to)) return;
        in_flight.emplace(now + delay, [=, this] {
          monitors.at(to).on_status({id, DirectoryId()}, incarnation, status, now);
        });
      };
      monitors.try_emplace(id, id, incarnation, send).first->second.on_image(image, now);
    }
    keeper = std::make_unique<LeaseKeeper>(monitors.at(NodeId(1)), seconds(6));
  }

  broker::LeaseState pass(Duration time) {
    for (const auto end = now + time; now < end; now += std::chrono::milliseconds(50)) {
      for (auto& [id, monitor] : monitors) monitor.tick({leaderless.contains(id)}, now);
      while (!in_flight.empty() && in_flight.begin()->first <= now)
        in_flight.extract(in_flight.begin()).mapped()();
      if (has_controller) keeper->on_heartbeat(now, image->end_offset());
      lease = keeper->update(voters, image->end_offset(), now).value_or(lease);
    }
    return lease.state_at(now);
  }

  /// Only `node` learns that `leader` now leads the partition.
  void elect_at(int node, int partition, int leader) {
    const controller::LeadershipRecord record{
        controller::kTopic, {{PartitionIndex(partition), NodeId(leader), nodes({1, 2, 3})}}};
    monitors.at(NodeId(node)).on_image(controller::apply_records(*image, {record}).value(), now);
  }

  const std::vector<NodeId> voters = nodes({1, 2, 3});
  const controller::ImagePtr image = controller::ThreeBrokers::image(3, 2, 5);
  MonotonicTime now{seconds(100)};
  Duration delay{0};
  bool has_controller = false;
  std::set<NodeId> leaderless;
  std::set<NodeId> cut_off;
  std::multimap<MonotonicTime, std::function<void()>> in_flight;
  std::map<NodeId, PeerMonitor> monitors;
  std::unique_ptr<LeaseKeeper> keeper;
  broker::Lease lease;
};

TEST_CASE("a heartbeat renews the lease once the shards have its metadata") {
  LeaseBench bench;
  bench.keeper->on_heartbeat(bench.now, bench.image->end_offset() + 1);
  REQUIRE(bench.pass(seconds(1)).is_expired);
  bench.keeper->on_heartbeat(bench.now, bench.image->end_offset());
  REQUIRE_FALSE(bench.pass(seconds(2)).is_expired);
  REQUIRE(bench.pass(seconds(1)).is_expired);
}

TEST_CASE("a node confirms a leader until it knows that this leader was replaced") {
  LeaseBench bench;
  bench.elect_at(2, 2, 2);
  REQUIRE(bench.pass(seconds(1)).confirming == nodes({2, 3}));
  bench.elect_at(3, 0, 3);
  REQUIRE(bench.pass(std::chrono::milliseconds(50)).confirming == nodes({2}));
  bench.cut_off = {NodeId(2)};
  REQUIRE(bench.pass(kLeaseTime).confirming.empty());
}

TEST_CASE("a majority of voters without a leader renews the lease, unless one knows more") {
  LeaseBench bench;
  bench.leaderless = {NodeId(1)};
  REQUIRE(bench.pass(seconds(1)).is_expired);
  bench.leaderless.insert(NodeId(2));
  REQUIRE_FALSE(bench.pass(seconds(10)).is_expired);
  bench.elect_at(2, 0, 2);
  REQUIRE(bench.pass(kLeaseTime).is_expired);
}

TEST_CASE("brokers are reported as unreachable only for time in which the controller responded") {
  LeaseBench bench;
  bench.cut_off = {NodeId(3)};
  REQUIRE(bench.pass(seconds(10)).unreachable == nodes({3}));
  bench.has_controller = true;
  bench.pass(seconds(4));
  REQUIRE(bench.keeper->unreachable_brokers().empty());
  bench.pass(seconds(1));
  REQUIRE(bench.keeper->unreachable_brokers() == nodes({3}));
}

TEST_CASE("links are reported as slow, broken, or leading to another image") {
  LeaseBench bench;
  bench.delay = std::chrono::milliseconds(600);
  bench.cut_off = {NodeId(3)};
  REQUIRE(bench.pass(seconds(10)).confirming == nodes({2}));
  const PeerMonitor& monitor = bench.monitors.at(NodeId(1));
  REQUIRE(monitor.links(bench.now) ==
          std::vector<NodeLink>{{NodeId(2), false, 1200}, {NodeId(3), true}});
  bench.elect_at(1, 2, 1);
  bench.elect_at(2, 2, 2);
  REQUIRE(bench.pass(seconds(2)).confirming.empty());
  REQUIRE(monitor.links(bench.now).front().has_other_metadata);
}

TEST_CASE("the image of a node that lags is compared only within the limit of kept hashes") {
  for (const std::size_t lag : {kRecentHashesMax - 1, kRecentHashesMax}) {
    LeaseBench bench;
    PeerMonitor& monitor = bench.monitors.at(NodeId(1));
    bench.elect_at(1, 2, 1);
    bench.elect_at(2, 2, 2);
    for (std::size_t i = 0; i < lag; ++i)
      monitor.on_image(controller::apply_records(monitor.image(), {}).value(), bench.now);
    bench.pass(seconds(1));
    REQUIRE(monitor.links(bench.now).front().has_other_metadata == (lag < kRecentHashesMax));
  }
}

}  // namespace

}  // namespace millrace::node
