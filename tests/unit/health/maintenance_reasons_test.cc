#include "health/maintenance_reasons.h"

#include "health/report.h"
#include "tests/support/catch.h"
#include "tests/unit/health/three_zones.h"

namespace millrace::health {

TEST_CASE("a node's own problems keep only the other nodes from the turn") {
  auto cluster = three_zones();
  cluster.topics = {topic_on("t", 3, 2, 2)};
  cluster.brokers[2].is_fenced = GENERATE(false, true);
  REQUIRE(reasons_against_maintenance(NodeId(3), cluster, false).empty());
  REQUIRE_FALSE(reasons_against_maintenance(NodeId(1), cluster, true).empty());
  REQUIRE_FALSE(reasons_to_keep_turn(NodeId(3), cluster).empty());
  REQUIRE(reasons_to_keep_turn(NodeId(1), cluster).empty());
}

TEST_CASE("a full disk of another node keeps a node from the turn") {
  auto cluster = three_zones();
  cluster.topics = {topic_on("t", 3, 3, 2)};
  cluster.conditions[NodeId(2)].is_disk_full = true;
  REQUIRE(reasons_against_maintenance(NodeId(1), cluster, true).at(0).kind == "disk_full");
  REQUIRE(reasons_against_maintenance(NodeId(2), cluster, true).empty());
}

TEST_CASE("a topic with one replica needs accepted downtime") {
  auto cluster = three_zones();
  cluster.topics = {topic_on("alone", 1, 1, 1)};
  REQUIRE(reasons_against_maintenance(NodeId(1), cluster, false).at(0).kind == "no_leader");
  REQUIRE(reasons_against_maintenance(NodeId(1), cluster, true).empty());
}

TEST_CASE("the holder of the turn is a warning of health, and an obstacle for other nodes") {
  auto cluster = three_zones();
  cluster.maintenance = {NodeId(2), 180'000, "kernel"};
  const HealthReport report = evaluate_health(cluster);
  REQUIRE(report.reasons.empty());
  REQUIRE(report.warnings.at(0).message.starts_with(
      "node 2 has held the turn for maintenance for 3m (kernel)"));
  REQUIRE(reasons_against_maintenance(NodeId(1), cluster, true).at(0).kind == "maintenance");
  REQUIRE(reasons_against_maintenance(NodeId(2), cluster, true).empty());
}

}  // namespace millrace::health
