#include "broker/groups/consumer/assignors.h"

#include <algorithm>
#include <set>
#include <utility>

namespace millrace::broker {

namespace {

constexpr int kBalancingRoundsMax = 16;

/// Topics that have the same subscribers: their partitions are interchangeable.
struct TopicPool {
  std::vector<TopicId> topics;
  std::vector<std::size_t> members;  // sorted
};

/// Returns the pools with the fewest subscribers first, because they leave the least choice.
std::vector<TopicPool> pools_of(const AssignorInput& input) {
  std::vector<std::vector<std::size_t>> members_by_subscription(input.subscriptions.size());
  for (std::size_t i = 0; i < input.members.size(); ++i)
    members_by_subscription[input.members[i].subscription].push_back(i);
  std::map<TopicId, std::vector<std::size_t>> subscriptions_by_topic;
  for (std::size_t i = 0; i < input.subscriptions.size(); ++i) {
    if (members_by_subscription[i].empty()) continue;
    for (const TopicId& topic : input.subscriptions[i]) subscriptions_by_topic[topic].push_back(i);
  }
  std::map<std::vector<std::size_t>, std::vector<TopicId>> topics_by_subscriptions;
  for (const auto& [topic, subscriptions] : subscriptions_by_topic)
    topics_by_subscriptions[subscriptions].push_back(topic);
  std::vector<TopicPool> pools;
  for (auto& [subscriptions, topics] : topics_by_subscriptions) {
    std::vector<std::size_t> members;
    for (const std::size_t i : subscriptions)
      members.insert(members.end(), members_by_subscription[i].begin(),
                     members_by_subscription[i].end());
    pools.push_back({std::move(topics), sorted_set(std::move(members))});
  }
  std::ranges::sort(pools, {}, [](const TopicPool& pool) {
    return std::pair(pool.members.size(), pool.topics.front());
  });
  return pools;
}

class UniformAssignor {
 public:
  explicit UniformAssignor(const AssignorInput& input)
      : input_(input),
        pools_(pools_of(input)),
        held_(pools_.size()),
        loads_(input.members.size()) {}

  TargetAssignment assign() {
    keep_previous();
    for (std::size_t pool = 0; pool < pools_.size(); ++pool) give_out_unassigned(pool);
    bool has_moved = true;
    for (int round = 0; has_moved && round < kBalancingRoundsMax; ++round) {
      has_moved = false;
      for (std::size_t pool = 0; pool < pools_.size(); ++pool) has_moved |= balance(pool);
    }
    TargetAssignment targets(input_.members.size());
    for (const auto& by_member : held_) {
      for (const auto& [member, partitions] : by_member)
        targets[member].insert(targets[member].end(), partitions.begin(), partitions.end());
    }
    for (PartitionSet& target : targets) std::sort(target.begin(), target.end());
    return targets;
  }

 private:
  using ByLoad = std::set<std::pair<std::size_t, std::size_t>>;  // load, member

  void keep_previous() {
    std::map<TopicId, std::size_t> pool_of;
    for (std::size_t pool = 0; pool < pools_.size(); ++pool) {
      for (const TopicId& topic : pools_[pool].topics) pool_of[topic] = pool;
    }
    for (std::size_t member = 0; member < input_.members.size(); ++member) {
      for (const TopicPartitionId& id : *input_.members[member].previous) {
        const auto pool = pool_of.find(id.topic_id);
        const bool may_keep = pool != pool_of.end() && id.partition.value() >= 0 &&
                              id.partition.value() < input_.partition_counts.at(id.topic_id) &&
                              std::ranges::binary_search(pools_[pool->second].members, member);
        if (may_keep && kept_.insert(id).second) give(pool->second, member, id);
      }
    }
  }

  void give_out_unassigned(std::size_t pool) {
    ByLoad subscribers = subscribers_by_load(pool);
    for (const TopicId& topic : pools_[pool].topics) {
      for (std::int32_t i = 0; i < input_.partition_counts.at(topic); ++i) {
        const TopicPartitionId id{topic, PartitionIndex(i)};
        if (!kept_.contains(id)) give_to_least_loaded(pool, subscribers, id);
      }
    }
  }

  /// Moves partitions from the most to the least loaded subscriber. Returns whether it moved any.
  bool balance(std::size_t pool) {
    ByLoad subscribers = subscribers_by_load(pool);
    bool has_moved = false;
    while (subscribers.rbegin()->first > subscribers.begin()->first + 1) {
      const std::size_t giver = subscribers.extract(std::prev(subscribers.end())).value().second;
      const auto held = held_[pool].find(giver);
      if (held == held_[pool].end() || held->second.empty())
        continue;  // the member's load comes from other pools
      const TopicPartitionId id = held->second.back();
      held->second.pop_back();
      give_to_least_loaded(pool, subscribers, id);
      subscribers.emplace(--loads_[giver], giver);
      has_moved = true;
    }
    return has_moved;
  }

  [[nodiscard]] ByLoad subscribers_by_load(std::size_t pool) const {
    ByLoad subscribers;
    for (const std::size_t member : pools_[pool].members)
      subscribers.emplace(loads_[member], member);
    return subscribers;
  }

  void give_to_least_loaded(std::size_t pool, ByLoad& subscribers, const TopicPartitionId& id) {
    const std::size_t member = subscribers.extract(subscribers.begin()).value().second;
    give(pool, member, id);
    subscribers.emplace(loads_[member], member);
  }

  void give(std::size_t pool, std::size_t member, const TopicPartitionId& id) {
    held_[pool][member].push_back(id);
    ++loads_[member];
  }

  const AssignorInput& input_;
  const std::vector<TopicPool> pools_;
  std::vector<std::map<std::size_t, std::vector<TopicPartitionId>>> held_;  // by pool and member
  std::vector<std::size_t> loads_;                                          // by member
  std::set<TopicPartitionId> kept_;
};

}  // namespace

TargetAssignment assign_uniform(const AssignorInput& input) {
  return UniformAssignor(input).assign();
}

TargetAssignment assign_range(const AssignorInput& input) {
  TargetAssignment targets(input.members.size());
  for (const TopicPool& pool : pools_of(input)) {
    const auto members = static_cast<std::int32_t>(pool.members.size());
    for (const TopicId& topic : pool.topics) {
      const std::int32_t count = input.partition_counts.at(topic);
      for (std::int32_t place = 0, next = 0; next < count; ++place) {
        const std::int32_t end = next + count / members + (place < count % members ? 1 : 0);
        PartitionSet& target = targets[pool.members[static_cast<std::size_t>(place)]];
        for (; next < end; ++next) target.push_back({topic, PartitionIndex(next)});
      }
    }
  }
  for (PartitionSet& target : targets) std::sort(target.begin(), target.end());
  return targets;
}

}  // namespace millrace::broker
