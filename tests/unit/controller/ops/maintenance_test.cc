#include "tests/unit/controller/ops/three_brokers.h"

namespace millrace::controller {
namespace {

struct BrokersWithTurn : ThreeBrokers {
  explicit BrokersWithTurn(std::int32_t min_isr = 2, std::int16_t version = kMaintenanceVersion)
      : ThreeBrokers({}, 3, min_isr, version) {
    pass(std::chrono::seconds(1), {1, 2, 3});
  }

  [[nodiscard]] const std::optional<MaintenanceTurn>& turn() const {
    return controller.committed()->subject<MaintenanceImage>().turn;
  }
  CommandResult begin(std::int32_t node, bool is_forced = false) {
    return run(AlterMaintenance{.turn = {.node = NodeId(node), .is_forced = is_forced}});
  }
  CommandResult end(std::int32_t node, bool is_forced = false) {
    return run(AlterMaintenance{AlterMaintenance::Action::kEnd,
                                {.node = NodeId(node),
                                 .grant = turn() ? turn()->grant : kNoOffset,
                                 .is_forced = is_forced}});
  }
  void lose_node_3() { pass(2 * kSession, {1, 2}); }
};

constexpr ErrorCode kTurnRefused = ErrorCode::kPolicyViolation;

TEST_CASE("one node at a time holds the turn, even with force") {
  BrokersWithTurn cluster;
  REQUIRE_FALSE(cluster.begin(1).error);
  require_refused(cluster.begin(2, GENERATE(false, true)), kTurnRefused, "node 1 holds the turn");
  REQUIRE_FALSE(cluster.end(2, true).error);
  REQUIRE(cluster.turn()->node == NodeId(1));
  REQUIRE_FALSE(cluster.end(1).error);
  REQUIRE_FALSE(cluster.begin(2).error);
}

TEST_CASE("the holder keeps the turn until it is in sync, unless it is ended with force") {
  BrokersWithTurn cluster;
  REQUIRE_FALSE(cluster.begin(3).error);
  cluster.lose_node_3();
  require_refused(cluster.end(3), kTurnRefused, "node 3 is down");
  REQUIRE_FALSE(cluster.begin(3).error);  // for its own correction
  cluster.restart(3, 1);
  cluster.beat(3);
  require_refused(cluster.end(3), kTurnRefused, "not in sync");
  REQUIRE_FALSE(cluster.end(3, true).error);
  require_refused(cluster.begin(1), kTurnRefused, "node 3 has replicas that are not in sync");
}

TEST_CASE("the holder is checked again when another node has failed, unless it was forced") {
  BrokersWithTurn cluster;
  REQUIRE_FALSE(cluster.begin(1).error);
  cluster.lose_node_3();
  require_refused(cluster.begin(1), kTurnRefused, "node 3 is down");
  REQUIRE_FALSE(cluster.begin(1, true).error);
  REQUIRE_FALSE(cluster.begin(1).error);
}

TEST_CASE("a node that is stopping counts as down") {
  BrokersWithTurn cluster;
  cluster.beat(2, /*wants_shutdown=*/true);
  require_refused(cluster.begin(1), kTurnRefused, "node 2 is down, or is stopping");
}

TEST_CASE("a delayed request does not end a later turn of its node") {
  BrokersWithTurn cluster;
  REQUIRE_FALSE(cluster.begin(1).error);
  const AlterMaintenance delayed{AlterMaintenance::Action::kEnd, *cluster.turn()};
  REQUIRE_FALSE(cluster.begin(1).error);
  require_refused(cluster.run(delayed), kTurnRefused, "has just got the turn again");
}

TEST_CASE("a partition that cannot spare a replica needs accepted downtime") {
  BrokersWithTurn cluster(3);
  require_refused(cluster.begin(1), kTurnRefused, "too few replicas");
  REQUIRE_FALSE(
      cluster.run(AlterMaintenance{.turn = {.node = NodeId(1)}, .accepts_downtime = true}).error);
}

TEST_CASE("an empty node that is down blocks no turn, and its removal ends its own") {
  BrokersWithTurn cluster;
  cluster.restart(4, 0);
  REQUIRE_FALSE(cluster.begin(4).error);
  cluster.pass(2 * kSession, {1, 2, 3});
  REQUIRE_FALSE(cluster.end(4, true).error);
  REQUIRE_FALSE(cluster.begin(1).error);
  REQUIRE_FALSE(cluster.end(1).error);
  REQUIRE_FALSE(cluster.begin(4).error);
  REQUIRE_FALSE(cluster.run(UnregisterBroker{NodeId(4)}).error);
  REQUIRE_FALSE(cluster.turn());
}

TEST_CASE("a turn needs version 6, a registered node and a short reason") {
  require_refused(BrokersWithTurn(2, 5).begin(1), ErrorCode::kUnsupportedVersion, "version 6");
  BrokersWithTurn cluster;
  require_refused(cluster.begin(9), ErrorCode::kInvalidRequest, "not registered");
  const std::string reason =
      GENERATE(std::string("two\nlines"), std::string(kMaintenanceReasonBytesMax + 1, 'x'));
  require_refused(cluster.run(AlterMaintenance{.turn = {.node = NodeId(1), .reason = reason}}),
                  ErrorCode::kInvalidRequest, "one line");
}

}  // namespace
}  // namespace millrace::controller
