#include "health/causes.h"

#include "tests/support/catch.h"

namespace millrace::health {
namespace {

HealthReason of_node(int node, const std::string& kind) {
  return {kind, "node " + std::to_string(node), kind + " and what to do", 0, {NodeId(node)}};
}

HealthReason of_topic(const std::string& topic, const std::string& kind, std::size_t partitions,
                      std::set<NodeId> nodes) {
  return {kind, "topic " + topic, kind + " of " + topic, partitions, std::move(nodes)};
}

}  // namespace

TEST_CASE("health: a node that is down is one line, with the affected partitions") {
  const HealthReasons reasons{
      of_node(3, "voter_missing"),
      of_node(3, "broker_fenced"),
      of_topic("a", "writes_refused", 1, {NodeId(3)}),
      of_topic("a", "no_margin", 11, {NodeId(3)}),
      of_topic("b", "no_margin", 12, {NodeId(3)}),
      of_topic("c", "under_replicated", 2, {NodeId(2), NodeId(3)}),
  };
  const auto causes = merge_by_cause(reasons);
  REQUIRE(causes.size() == 1);
  REQUIRE(causes[0].kind == "voter_missing");
  REQUIRE(causes[0].subject == "node 3");
  REQUIRE(causes[0].message ==
          "node 3: its vote is missing, it is fenced; 1 partition refusing records with acks=all, "
          "23 at min.insync.replicas, 2 with a replica out of sync; start it, or see its log "
          "and /readyz");
}

TEST_CASE("health: the warnings of one kind are one line") {
  HealthReasons warnings{of_node(1, "certificate"), of_node(2, "demoted"),
                         of_node(1, "certificate"), of_node(3, "certificate"),
                         of_node(3, "certificate")};
  for (int i = 0; i < 1'000; ++i)
    warnings.push_back(of_topic(std::to_string(i), "not_backed_up", 0, {}));
  const HealthReasons lines = merge_by_kind(warnings);
  REQUIRE(lines.size() == 3);
  REQUIRE(lines[0].message == "certificate and what to do (3 more of this kind: node 1, node 3)");
  REQUIRE(lines[1] == warnings[1]);
  REQUIRE(lines[2].message ==
          "not_backed_up of 0 (999 more of this kind: topic 1, topic 2, topic 3, topic 4, topic 5, "
          "and others)");
}

TEST_CASE("health: other reasons are kept, and topics with the same fault are counted") {
  const HealthReasons reasons{
      {"no_quorum_leader", "quorum", "start voters"},
      of_node(2, "disk_full"),
      of_topic("a", "under_replicated", 3, {NodeId(1)}),
      of_topic("b", "under_replicated", 4, {NodeId(1)}),
      of_topic("c", "no_leader", 1, {NodeId(1)}),
  };
  const auto causes = merge_by_cause(reasons);
  REQUIRE(causes.size() == 4);
  REQUIRE(causes[0] == reasons[0]);
  REQUIRE(causes[1] == reasons[1]);
  REQUIRE(causes[2] == reasons[4]);
  REQUIRE(causes[3].subject == "2 topics");
  REQUIRE(causes[3].message == "2 topics: 7 partitions with a replica out of sync");
}

TEST_CASE("health: a single reason is reported unchanged") {
  const HealthReasons reasons{of_node(3, "broker_fenced")};
  REQUIRE(merge_by_cause(reasons) == reasons);
  REQUIRE(merge_by_cause({}).empty());
}

}  // namespace millrace::health
