#include "broker/partition/throttle_planner.h"

#include <algorithm>

#include "broker/reply_address.h"

namespace millrace::broker {

ThrottlePlanner::ThrottlePlanner(NodeId self, ShardIndex shard, std::size_t shard_count,
                                 const Settings& node_settings)
    : self_(self), shard_(shard), shard_count_(shard_count), throttles_(node_settings) {}

ThrottlePlan ThrottlePlanner::plan(const controller::MetadataImage& image,
                                   const std::vector<controller::TopicChange>& changes) {
  for (const controller::TopicChange& change : changes) throttles_.update(change);
  const std::vector<ThrottledReplica> replicas = throttles_.find(image);

  std::map<NodeId, double> sending;
  std::map<NodeId, double> receiving;
  for (const ThrottledReplica& each : replicas) {
    // A fenced follower is usually down, and must not reduce the shares of the others.
    const controller::Broker* const follower = image.broker(each.follower);
    if (each.sending.exists() && follower != nullptr && !follower->fenced) ++sending[each.leader];
    if (each.receiving.exists()) ++receiving[each.follower];
  }

  ThrottlePlan plan;
  for (const ThrottledReplica& each : replicas) {
    if (each.leader != self_ || shard_of(each.id, shard_count_) != shard_) continue;
    const ThrottleGroup group{each.follower, each.sending.exists(), each.receiving.exists(),
                              image.partition(each.id)->throttle};
    plan.bytes_per_second[group] +=
        std::min(each.sending.bytes_per_second / std::max(sending[each.leader], 1.0),
                 each.receiving.bytes_per_second / std::max(receiving[each.follower], 1.0));
    plan.groups.emplace(std::pair(each.id, each.follower), group);
  }
  return plan;
}

}  // namespace millrace::broker
