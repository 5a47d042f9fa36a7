#include "health/replication_state.h"

#include "tests/support/catch.h"
#include "tests/unit/health/three_zones.h"

namespace millrace::health {

TEST_CASE("the ISR margin ignores a partition without a spare replica until it is negative") {
  REQUIRE(isr_margin(topic_on("t", 3, 3, 2), NodeId(1)) == 1);
  REQUIRE(isr_margin(topic_on("t", 2, 1, 2), NodeId(1)) == -1);
  REQUIRE_FALSE(isr_margin(topic_on("t", 2, 2, 2), NodeId(1)).has_value());
  REQUIRE_FALSE(isr_margin(topic_on("t", 3, 3, 2), NodeId(2)).has_value());
}

TEST_CASE("offline partitions with several replicas are also counted separately") {
  ClusterSnapshot cluster{
      .topics = {topic_on("a", 1, 1, 1), topic_on("b", 3, 1, 1), topic_on("c", 3, 3, 1)}};
  cluster.topics[0].partitions[0].leader = cluster.topics[1].partitions[0].leader = kNoNode;
  REQUIRE(count_offline_partitions(cluster).all == 2);
  REQUIRE(count_offline_partitions(cluster).replicated == 1);
}

}  // namespace millrace::health
