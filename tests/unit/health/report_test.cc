#include "health/report.h"

#include "tests/support/catch.h"
#include "tests/unit/health/three_zones.h"

namespace millrace::health {

TEST_CASE("a report lists the quorum, then nodes, then topics, and keeps warnings apart") {
  auto cluster = three_zones();
  cluster.conditions[NodeId(1)].certificate = CertificateCondition::kExpiresSoon;
  cluster.unenforced_acls = {{"10.0.0.0/8", "allow User:ann read on topic orders"}};
  REQUIRE(evaluate_health(cluster).reasons.empty());
  REQUIRE(evaluate_health(cluster).warnings.size() == 2);

  cluster.quorum.leader = kNoNode;
  cluster.brokers[2].is_fenced = true;
  cluster.conditions[NodeId(2)].is_disk_full = true;
  cluster.topics = {topic_on("a", 3, 2, 1), topic_on("b", 3, 2, 2), topic_on("c", 3, 1, 2)};
  std::vector<std::string> kinds;
  for (const auto& reason : evaluate_health(cluster).reasons) kinds.push_back(reason.kind);
  REQUIRE(kinds == std::vector<std::string>{"no_quorum_leader", "broker_fenced", "disk_full",
                                            "writes_refused", "no_margin", "under_replicated"});
}

}  // namespace millrace::health
