#include "health/links.h"

#include "health/causes.h"
#include "health/report.h"
#include "tests/support/catch.h"

namespace millrace::health {
namespace {

/// Nodes 1 and 2 report this link to node 3, which is fenced.
ClusterSnapshot with_link_to_third(NodeLink link) {
  link.to = NodeId(3);
  ClusterSnapshot cluster;
  cluster.brokers = {{NodeId(1), ""}, {NodeId(2), ""}, {NodeId(3), "", true}};
  cluster.quorum.leader = NodeId(1);
  cluster.conditions[NodeId(1)].links = {{NodeId(2)}, link};
  cluster.conditions[NodeId(2)].links = {{NodeId(1)}, link};
  return cluster;
}

TEST_CASE("a link counts as broken only if both of its nodes run") {
  ClusterSnapshot cluster = with_link_to_third({kNoNode, true});
  REQUIRE(broken_links(cluster).empty());
  const bool reaches_second = GENERATE(true, false);
  if (reaches_second) {
    cluster.conditions[NodeId(2)].links.back().is_broken = false;
  } else {
    cluster.conditions[NodeId(3)].links = {{NodeId(1), true}, {NodeId(2), true}};
  }
  const HealthReasons reasons = merge_by_cause(evaluate_health(cluster).reasons);
  REQUIRE(reasons.size() == 2);
  REQUIRE(reasons[0].subject == "node 3");
  REQUIRE(reasons[0].message.find(reaches_second ? "with node 1;" : "with nodes 1, 2;") !=
          std::string::npos);
  REQUIRE(reasons[1].message.find("start") == std::string::npos);
}

TEST_CASE("a silent broker makes the cluster unhealthy before it is fenced") {
  ClusterSnapshot cluster = with_link_to_third({kNoNode, true});
  REQUIRE(silent_brokers(cluster).empty());
  cluster.brokers.back().is_fenced = false;
  REQUIRE(evaluate_health(cluster).reasons.at(0).kind == "node_unreachable");
}

TEST_CASE("slow links and differing metadata are reported once for the node that has them") {
  const ClusterSnapshot cluster = with_link_to_third({kNoNode, false, 1200, true});
  REQUIRE(slow_links(cluster).size() == 1);
  REQUIRE(slow_links(cluster)[0].message.starts_with(
      "round trips between node 3 and nodes 1, 2 take up to 1200 ms"));
  REQUIRE(differing_metadata(cluster).size() == 1);
}

TEST_CASE("a voter has to be a broker, except in Apache Kafka") {
  ClusterSnapshot cluster = with_link_to_third({});
  cluster.quorum.voters = {{.node = NodeId(4), .role = "voter", .last_fetch_ms_ago = 0}};
  REQUIRE(unregistered_voters(cluster).size() == 1);
  cluster.conditions.clear();
  REQUIRE(unregistered_voters(cluster).empty());
}

}  // namespace

}  // namespace millrace::health
