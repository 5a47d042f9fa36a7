#include "broker/partition/throttle_planner.h"

#include <absl/strings/numbers.h>

#include <algorithm>
#include <limits>

#include "broker/reply_address.h"

namespace millrace::broker {
namespace {

std::string_view setting_in(const SettingMap& configs, std::string_view name) {
  const auto found = configs.find(name);
  return found == configs.end() ? std::string_view() : found->second;
}

}  // namespace

ThrottlePlanner::ThrottlePlanner(NodeId self, ShardIndex shard, std::size_t shard_count,
                                 const Settings& node_settings)
    : self_(self), shard_(shard), shard_count_(shard_count), node_settings_(node_settings) {}

void ThrottlePlanner::update_topics(const std::vector<controller::TopicChange>& changes) {
  for (const auto& [before, after] : changes) {
    if (before != nullptr && after != nullptr && before->configs == after->configs) continue;
    if (before != nullptr) topics_.erase(before->id);
    if (after == nullptr) continue;
    const std::string_view leaders = setting_in(after->configs, kLeaderThrottledReplicas);
    const std::string_view followers = setting_in(after->configs, kFollowerThrottledReplicas);
    if (leaders.empty() && followers.empty()) continue;
    // Earlier releases have stored these values without checking them.
    topics_[after->id] = {parse_throttled_replicas(leaders).value_or(ThrottledReplicas()),
                          parse_throttled_replicas(followers).value_or(ThrottledReplicas())};
  }
}

ThrottlePlanner::Rates ThrottlePlanner::rates_of(const controller::MetadataImage& image,
                                                 std::string_view name) const {
  Rates rates;
  for (const auto& [node, broker] : image.brokers()) {
    const auto own = image.broker_configs().find(node);
    std::string text(own == image.broker_configs().end() ? "" : setting_in(own->second, name));
    if (text.empty()) text = setting_in(image.cluster_configs(), name);
    if (text.empty()) text = node_settings_.text(name);
    std::int64_t rate = 0;
    if (absl::SimpleAtoi(text, &rate) && rate < INT64_MAX)
      rates[node] = static_cast<double>(std::max<std::int64_t>(rate, 1));
  }
  return rates;
}

std::vector<ThrottlePlanner::ThrottledReplica> ThrottlePlanner::throttled_replicas(
    const controller::MetadataImage& image, const Rates& leader_rates,
    const Rates& follower_rates) const {
  std::vector<ThrottledReplica> replicas;
  for (const auto& [topic_id, throttles] : topics_) {
    const auto& partitions = image.topic(topic_id)->partitions;
    for (std::size_t i = 0; i < partitions.size(); ++i) {
      const controller::Partition& state = partitions[i];
      const PartitionIndex index(static_cast<std::int32_t>(i));
      if (state.leader == kNoNode) continue;
      for (const NodeId follower : state.replicas) {
        if (std::ranges::count(state.isr, follower) > 0) continue;
        const ThrottleGroup group{
            follower,
            leader_rates.contains(state.leader) && throttles.leaders.contains(index, state.leader),
            follower_rates.contains(follower) && throttles.followers.contains(index, follower)};
        if (group.has_leader_limit || group.has_follower_limit)
          replicas.push_back({{topic_id, index}, state.leader, group});
      }
    }
  }
  return replicas;
}

ThrottlePlan ThrottlePlanner::plan(const controller::MetadataImage& image,
                                   const std::vector<controller::TopicChange>& changes) {
  update_topics(changes);
  if (topics_.empty()) return {};
  const Rates leader_rates = rates_of(image, "leader.replication.throttled.rate");
  const Rates follower_rates = rates_of(image, "follower.replication.throttled.rate");
  const auto replicas = throttled_replicas(image, leader_rates, follower_rates);
  std::map<NodeId, double> sending;
  std::map<NodeId, double> receiving;
  for (const auto& [id, leader, group] : replicas) {
    // A fenced follower is usually down, and must not reduce the shares of the others.
    const controller::Broker* const follower = image.broker(group.follower);
    if (group.has_leader_limit && follower != nullptr && !follower->fenced) ++sending[leader];
    if (group.has_follower_limit) ++receiving[group.follower];
  }
  ThrottlePlan plan;
  for (const auto& [id, leader, group] : replicas) {
    if (leader != self_ || shard_of(id, shard_count_) != shard_) continue;
    double share = std::numeric_limits<double>::infinity();
    if (group.has_leader_limit) share = leader_rates.at(leader) / std::max(sending[leader], 1.0);
    if (group.has_follower_limit)
      share = std::min(share, follower_rates.at(group.follower) / receiving[group.follower]);
    plan.bytes_per_second[group] += share;
    plan.groups.emplace(std::pair(id, group.follower), group);
  }
  return plan;
}

}  // namespace millrace::broker
