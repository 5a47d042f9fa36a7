#include "health/zone_safety.h"

#include "tests/support/catch.h"
#include "tests/unit/health/three_zones.h"

namespace millrace::health {

namespace {

/// The names of the racks that can be lost, joined.
std::string safe_racks(const ClusterSnapshot& cluster,
                       SingleReplicas single_replicas = SingleReplicas::kCount) {
  std::string names;
  for (const auto& rack : zone_safety(cluster, single_replicas).racks)
    names += rack.can_be_lost ? rack.rack : "";
  return names;
}

}  // namespace

TEST_CASE("a rack can be lost only if the other racks hold a majority of available voters") {
  auto cluster = three_zones();
  REQUIRE(safe_racks(cluster) == "abc");
  cluster.brokers[2].is_fenced = true;
  REQUIRE(safe_racks(cluster) == "c");
  cluster = three_zones();
  cluster.quorum.voters[1].last_fetch_ms_ago = kVoterSilentMs + 1;
  REQUIRE(safe_racks(cluster) == "b");
  cluster.quorum.has_fetch_times = false;
  REQUIRE(safe_racks(cluster) == "abc");
  cluster.quorum.leader = kNoNode;
  REQUIRE(safe_racks(cluster).empty());
}

TEST_CASE("a partition with one replica makes its rack unsafe unless it is ignored") {
  auto cluster = three_zones();
  cluster.topics = {topic_on("alone", 1, 1, 1)};
  REQUIRE(safe_racks(cluster) == "bc");
  REQUIRE(safe_racks(cluster, SingleReplicas::kIgnore) == "abc");
  cluster.topics.push_back(topic_on("tight", 3, 2, 2));
  const auto topics = zone_safety(cluster, SingleReplicas::kIgnore).topics;
  REQUIRE(topics.at("alone").one_replica == 1);
  REQUIRE(topics.at("tight").too_few_in_sync == 1);
}

}  // namespace millrace::health
