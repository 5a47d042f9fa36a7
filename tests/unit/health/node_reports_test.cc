#include "health/node_reports.h"

#include "health/causes.h"
#include "health/node_health_codec.h"
#include "health/report.h"
#include "tests/support/catch.h"
#include "tests/unit/health/three_zones.h"

namespace millrace::health {
namespace {

using Entries = std::vector<std::pair<std::string, std::string>>;

const TopicId kOrders(Uuid({7}));

ClusterSnapshot cluster_with_orders() {
  ClusterSnapshot cluster = three_zones();
  cluster.topics.push_back(topic_on("orders", 3, 3, 2));
  cluster.topics.back().id = kOrders;
  return cluster;
}

Entries kinds_and_subjects(const HealthReasons& reasons) {
  Entries entries;
  for (const HealthReason& reason : reasons) entries.emplace_back(reason.kind, reason.subject);
  return entries;
}

TEST_CASE("node reports: a finding of an unknown kind is a warning or a reason, as the node says") {
  ClusterSnapshot cluster = cluster_with_orders();
  const NodeHealth sent{{.findings = {{"new_warning", "look"}, {"new_fault", "act", false}}}, {}};
  add_node_report(NodeId(2), decode_node_health(as_bytes(encode_node_health(sent))).value(),
                  cluster);
  const HealthReport report = evaluate_health(cluster);
  REQUIRE(kinds_and_subjects(report.reasons) == Entries{{"new_fault", "node 2"}});
  REQUIRE(kinds_and_subjects(report.warnings) == Entries{{"new_warning", "node 2"}});
  REQUIRE(report.warnings[0].message == "node 2: look");
  remove_node_reports(cluster);
  REQUIRE(evaluate_health(cluster).reasons.empty());
  REQUIRE_ERROR(decode_node_health(as_bytes(std::string_view("\xff"))), ErrorCode::kMalformed);
}

TEST_CASE("node reports: only the leader's replica is offline or has a late transaction") {
  const ReplicaReport replica{.id = {kOrders, PartitionIndex(0)},
                              .is_offline = true,
                              .corruption = "0.log",
                              .late_transaction = {{ProducerId(1), Offset(2), TimestampMs(3)}}};
  ClusterSnapshot cluster = cluster_with_orders();
  add_node_report(NodeId(2), {{}, {replica}}, cluster);
  REQUIRE(kinds_and_subjects(evaluate_health(cluster).reasons) ==
          Entries{{"damaged", "topic orders"}});
  remove_node_reports(cluster);
  add_node_report(NodeId(1), {{}, {replica}}, cluster);
  REQUIRE(kinds_and_subjects(evaluate_health(cluster).reasons) ==
          Entries{{"log_offline", "topic orders"},
                  {"late_transaction", "topic orders"},
                  {"damaged", "topic orders"}});
}

TEST_CASE("node reports: replicas that the snapshot lacks are ignored") {
  ClusterSnapshot cluster = cluster_with_orders();
  add_node_report(NodeId(1),
                  {{},
                   {{.id = {kOrders, PartitionIndex(1)}, .corruption = "a"},
                    {.id = {TopicId(Uuid({8})), PartitionIndex(0)}, .corruption = "b"}}},
                  cluster);
  REQUIRE(evaluate_health(cluster).reasons.empty());
}

TEST_CASE("node reports: without a quorum leader, an unreachable follower stops writes") {
  ClusterSnapshot cluster = cluster_with_orders();
  add_unreachable_node(NodeId(2), "refused", cluster);
  REQUIRE(evaluate_health(cluster).reasons.empty());
  cluster.quorum.leader = kNoNode;
  cluster.topics.push_back(topic_on("short", 3, 1, 2));
  REQUIRE(kinds_and_subjects(merge_by_cause(evaluate_health(cluster).reasons)) ==
          Entries{{"writes_refused", "quorum"},
                  {"no_quorum_leader", "quorum"},
                  {"writes_refused", "topic short"}});
}

}  // namespace
}  // namespace millrace::health
