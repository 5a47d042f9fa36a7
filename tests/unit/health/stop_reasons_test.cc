#include "health/stop_reasons.h"

#include "tests/support/catch.h"
#include "tests/unit/health/three_zones.h"

namespace millrace::health {

TEST_CASE("a stop is refused for the node's own certificate, and for others that expired") {
  const auto node = [](CertificateCondition state) {
    return NodeCondition{false, state, "renew it"};
  };
  const std::map<NodeId, NodeCondition> nodes{{NodeId(1), node(CertificateCondition::kExpiresSoon)},
                                              {NodeId(2), node(CertificateCondition::kFilesBad)},
                                              {NodeId(3), node(CertificateCondition::kExpired)}};
  const auto subjects = [&](int id) {
    std::vector<std::string> all;
    for (const auto& reason : certificates_to_renew(NodeId(id), nodes))
      all.push_back(reason.subject);
    return all;
  };
  using Subjects = std::vector<std::string>;
  REQUIRE(subjects(1) == Subjects{"node 3"});
  REQUIRE(subjects(2) == Subjects{"node 2", "node 3"});
  REQUIRE(subjects(3) == Subjects{"node 3"});
  REQUIRE(certificates_to_renew(NodeId(4), {}).empty());
}

TEST_CASE("a voter whose broker is fenced does not count, though it has just responded") {
  auto cluster = three_zones();
  REQUIRE(reasons_not_to_stop(NodeId(2), cluster).empty());
  cluster.brokers[2].is_fenced = true;
  REQUIRE(reasons_not_to_stop(NodeId(2), cluster).at(0).kind == "no_majority");
}

TEST_CASE("a stop is refused if a partition would lose its leader or refuse writes") {
  auto cluster = three_zones();
  cluster.topics = {topic_on("alone", 1, 1, 1), topic_on("safe", 3, 3, 2),
                    topic_on("tight", 3, 2, 2)};
  const auto reasons = reasons_not_to_stop(NodeId(1), cluster);
  REQUIRE(reasons.size() == 2);
  REQUIRE(reasons[0].kind == "no_leader");
  REQUIRE(reasons[1].kind == "writes_refused");
  REQUIRE(reasons_not_to_stop(NodeId(3), cluster).empty());
}

}  // namespace millrace::health
