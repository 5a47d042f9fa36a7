#include "broker/partition/throttle_planner.h"

#include "broker/reply_address.h"
#include "controller/metadata/apply.h"
#include "tests/support/catch.h"
#include "tests/unit/controller/ops/three_brokers.h"

namespace millrace::broker {
namespace {

using controller::ConfigRecord;

constexpr const char* kLeaderRate = "leader.replication.throttled.rate";
constexpr const char* kFollowerRate = "follower.replication.throttled.rate";

/// Three nodes with two shards each. Node 3 is outside the ISR of all partitions that the other two
/// lead: four of node 1, and four of node 2.
struct ThrottledCluster {
  ThrottledCluster() {
    for (const std::int32_t node : {1, 2}) {
      for (const ShardIndex shard : {ShardIndex(0), ShardIndex(1)})
        planners.emplace_back(node, ThrottlePlanner(NodeId(node), shard, 2, settings));
    }
    for (std::int32_t index = 0; index < 12; ++index) {
      if (index % 3 != 2) set_isr(index, {1, 2});
    }
  }

  void commit(const controller::MetadataRecord& record) {
    image = controller::apply_records(*image, {record}).value();
  }
  void set_isr(std::int32_t index, std::initializer_list<std::int32_t> isr) {
    controller::Partition state = *image->partition(controller::partition(index));
    state.isr = controller::nodes(isr);
    commit(controller::PartitionRecord{controller::partition(index), state});
  }
  void set_rate(const char* name, std::int32_t node, const char* rate) {
    commit(ConfigRecord{std::nullopt, name, rate, NodeId(node)});
  }
  void throttle(std::string_view name, const char* replicas) {
    commit(ConfigRecord{controller::kTopic, std::string(name), replicas});
  }
  /// What nodes 1 and 2 may send, summed over their shards.
  std::pair<double, double> rates() {
    std::map<std::int32_t, double> sums;
    const auto changes = image->topics_changed_since(*planned);
    for (auto& [node, planner] : planners) {
      for (const auto& [group, rate] : planner.plan(*image, changes).bytes_per_second)
        sums[node] += rate;
    }
    planned = image;
    return {sums[1], sums[2]};
  }

  Settings settings;
  controller::ImagePtr image = controller::ThreeBrokers::image(12);
  controller::ImagePtr planned = controller::MetadataImage::empty();
  std::vector<std::pair<std::int32_t, ThrottlePlanner>> planners;
};

TEST_CASE("throttles: a follower's rate is one sum over its leaders and their shards") {
  ThrottledCluster cluster;
  cluster.set_rate(kFollowerRate, 3, "800");
  REQUIRE(cluster.rates() == std::pair(0.0, 0.0));
  cluster.throttle(kFollowerThrottledReplicas, "*");
  REQUIRE(cluster.rates() == std::pair(400.0, 400.0));
  for (const std::int32_t index : {0, 3, 6, 9}) cluster.set_isr(index, {1, 2, 3});
  REQUIRE(cluster.rates() == std::pair(0.0, 800.0));
  cluster.commit(controller::RemoveTopicRecord{controller::kTopic});
  REQUIRE(cluster.rates() == std::pair(0.0, 0.0));
}

TEST_CASE("throttles: the lower of the leader's and the follower's share applies") {
  ThrottledCluster cluster;
  cluster.throttle(kLeaderThrottledReplicas, "*");
  cluster.throttle(kFollowerThrottledReplicas, "*");
  cluster.commit(ConfigRecord{std::nullopt, kFollowerRate, "800"});
  cluster.set_rate(kLeaderRate, 1, "100");
  REQUIRE(cluster.rates() == std::pair(100.0, 400.0));
}

TEST_CASE("throttles: only the listed replicas are limited") {
  ThrottledCluster cluster;
  cluster.commit(ConfigRecord{std::nullopt, kLeaderRate, "100"});
  cluster.throttle(kLeaderThrottledReplicas, "0:1,1:1,1:3");
  REQUIRE(cluster.rates() == std::pair(100.0, 0.0));
  cluster.throttle(kLeaderThrottledReplicas, "stored by an earlier release");
  REQUIRE(cluster.rates() == std::pair(0.0, 0.0));
}

}  // namespace
}  // namespace millrace::broker
