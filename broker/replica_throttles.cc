#include "broker/replica_throttles.h"

#include <absl/strings/numbers.h>
#include <fmt/format.h>

#include <algorithm>
#include <set>

namespace millrace::broker {
namespace {

std::string_view setting_in(const SettingMap& configs, std::string_view name) {
  const auto found = configs.find(name);
  return found == configs.end() ? std::string_view() : found->second;
}

}  // namespace

std::string ThrottledReplica::describe_limit() const {
  const ReplicationLimit& lower =
      sending.bytes_per_second < receiving.bytes_per_second ? sending : receiving;
  return fmt::format("{}={:.0f}", lower.origin, lower.bytes_per_second);
}

void ReplicaThrottles::update(const controller::TopicChange& change) {
  const auto& [before, after] = change;
  if (before != nullptr) topics_.erase(before->id);
  if (after == nullptr) return;
  const std::string_view leaders = setting_in(after->configs, kLeaderThrottledReplicas);
  const std::string_view followers = setting_in(after->configs, kFollowerThrottledReplicas);
  bool has_throttle = !leaders.empty() || !followers.empty();
  for (const controller::Partition& state : after->partitions)
    has_throttle = has_throttle || state.throttle > 0;
  if (!has_throttle) return;
  // Earlier releases have stored these values without checking them.
  topics_[after->id] = {parse_throttled_replicas(leaders).value_or(ThrottledReplicas()),
                        parse_throttled_replicas(followers).value_or(ThrottledReplicas())};
}

ReplicaThrottles::Limits ReplicaThrottles::limits_of(const controller::MetadataImage& image,
                                                     std::string_view name) const {
  Limits limits;
  for (const auto& [node, broker] : image.brokers()) {
    const auto own = image.broker_configs().find(node);
    std::string text(own == image.broker_configs().end() ? "" : setting_in(own->second, name));
    if (text.empty()) text = setting_in(image.cluster_configs(), name);
    if (text.empty()) text = node_settings_.text(name);
    std::int64_t rate = 0;
    if (absl::SimpleAtoi(text, &rate) && rate < INT64_MAX)
      limits[node] = {static_cast<double>(std::max<std::int64_t>(rate, 1)), name};
  }
  return limits;
}

std::vector<ThrottledReplica> ReplicaThrottles::find(const controller::MetadataImage& image) const {
  if (topics_.empty()) return {};
  Limits of_leaders = limits_of(image, "leader.replication.throttled.rate");
  Limits of_followers = limits_of(image, "follower.replication.throttled.rate");
  std::vector<ThrottledReplica> replicas;
  for (const auto& [topic_id, listed] : topics_) {
    const auto& partitions = image.topic(topic_id)->partitions;
    for (std::size_t i = 0; i < partitions.size(); ++i) {
      const controller::Partition& state = partitions[i];
      const PartitionIndex index(static_cast<std::int32_t>(i));
      for (std::size_t place = 0; place < state.replicas.size(); ++place) {
        ThrottledReplica replica{{topic_id, index}, state.leader, state.replicas[place]};
        if (state.leader == kNoNode || std::ranges::count(state.isr, replica.follower) > 0)
          continue;
        if (listed.leaders.contains(index, state.leader))
          replica.sending = of_leaders[state.leader];
        if (listed.followers.contains(index, replica.follower))
          replica.receiving = of_followers[replica.follower];
        if (state.throttle > 0 && (state.adding >> place & 1U) != 0) {
          const ReplicationLimit own{static_cast<double>(state.throttle), "--throttle"};
          for (ReplicationLimit* limit : {&replica.sending, &replica.receiving})
            *limit = std::ranges::min(*limit, own, {}, &ReplicationLimit::bytes_per_second);
        }
        if (replica.sending.exists() || replica.receiving.exists()) replicas.push_back(replica);
      }
    }
  }
  return replicas;
}

std::vector<ThrottledReplica> ReplicaThrottles::find_all(const controller::MetadataImage& image,
                                                         const Settings& node_settings) {
  ReplicaThrottles throttles(node_settings);
  for (const controller::Topic* topic : image.topics()) throttles.update({nullptr, topic});
  return throttles.find(image);
}

std::string describe_throttles(const std::vector<ThrottledReplica>& replicas, NodeId leader) {
  constexpr std::size_t kNamedLimitsMax = 5;
  std::size_t count = 0;
  std::set<std::string> limits;
  for (const ThrottledReplica& replica : replicas) {
    if (replica.leader != leader) continue;
    ++count;
    if (limits.size() < kNamedLimitsMax)
      limits.insert(
          fmt::format("{} bytes/s to node {}", replica.describe_limit(), replica.follower.value()));
  }
  if (count == 0) return "";
  return fmt::format("{} replica{} outside the ISR ({})", count, count == 1 ? "" : "s",
                     fmt::join(limits, ", "));
}

}  // namespace millrace::broker
