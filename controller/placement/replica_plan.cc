#include "controller/placement/replica_plan.h"

#include <algorithm>
#include <string_view>
#include <tuple>
#include <utility>

namespace millrace::controller {
namespace {

bool has(const std::vector<NodeId>& replicas, NodeId id) {
  return std::find(replicas.begin(), replicas.end(), id) != replicas.end();
}

}  // namespace

ReplicaPlan::ReplicaPlan(const std::vector<ReplicaHost>& hosts,
                         std::vector<PlacedPartition> partitions)
    : partitions_(std::move(partitions)), before_(partitions_) {
  for (const auto& host : hosts) {
    // This cannot collide with a real rack, because rack names are trimmed.
    const auto rack = host.rack.empty() ? " node " + to_string(host.id) : host.rack;
    hosts_[host.id] = Host{rack, host.accepts_replicas, 0, 0, {}};
  }
  for (const auto& partition : partitions_) {
    add(partition, 1);
    of_topic_[partition.topic] += partition.replicas.size();
  }
}

void ReplicaPlan::add(const PlacedPartition& partition, int sign) {
  const auto change = [&](std::size_t& count) { count += static_cast<std::size_t>(sign); };
  for (std::size_t i = 0; i < partition.replicas.size(); ++i) {
    const auto found = hosts_.find(partition.replicas[i]);
    if (found == hosts_.end()) continue;  // the broker is no longer registered
    change(found->second.replicas);
    change(found->second.of_topic[partition.topic]);
    if (i > 0) continue;
    change(found->second.leaders);
    change(found->second.led_of_topic[partition.topic]);
  }
}

void ReplicaPlan::replace(std::size_t index, std::vector<NodeId> replicas) {
  add(partitions_[index], -1);
  partitions_[index].replicas = std::move(replicas);
  add(partitions_[index], 1);
}

std::size_t ReplicaPlan::in_rack(const PlacedPartition& partition, const std::string& rack,
                                 std::size_t but) const {
  std::size_t count = 0;
  for (std::size_t i = 0; i < partition.replicas.size(); ++i) {
    const auto found = hosts_.find(partition.replicas[i]);
    count += i != but && found != hosts_.end() && found->second.rack == rack ? 1 : 0;
  }
  return count;
}

std::optional<NodeId> ReplicaPlan::best_for(const PlacedPartition& partition,
                                            std::size_t place) const {
  const auto rank = [&](NodeId id, const Host& host) {
    const auto of_topic = host.of_topic.find(partition.topic);
    return std::tuple(in_rack(partition, host.rack, place),
                      of_topic == host.of_topic.end() ? std::size_t{0} : of_topic->second,
                      host.replicas, id);
  };
  std::optional<NodeId> best;
  for (const auto& [id, host] : hosts_) {
    if (!host.accepts_replicas || has(partition.replicas, id)) continue;
    if (!best || rank(id, host) < rank(*best, hosts_.at(*best))) best = id;
  }
  return best;
}

std::size_t ReplicaPlan::least_needed(const PlacedPartition& partition) const {
  const auto rank = [&](std::size_t place) {
    const auto found = hosts_.find(partition.replicas[place]);
    const bool serves = found != hosts_.end() && found->second.accepts_replicas;
    if (!serves) return std::tuple(2, std::size_t{0}, std::size_t{0}, place);
    const auto& host = found->second;
    return std::tuple(place == 0 ? 0 : 1, in_rack(partition, host.rack, place), host.replicas,
                      place);
  };
  std::size_t worst = 0;
  for (std::size_t place = 1; place < partition.replicas.size(); ++place) {
    if (rank(place) > rank(worst)) worst = place;
  }
  return worst;
}

bool ReplicaPlan::set_factor(const std::string& topic, std::size_t factor) {
  bool is_enough = factor > 0;
  for (std::size_t i = 0; i < partitions_.size() && factor > 0; ++i) {
    while (partitions_[i].topic == topic && partitions_[i].replicas.size() != factor) {
      auto replicas = partitions_[i].replicas;
      if (replicas.size() > factor) {
        const auto place = least_needed(partitions_[i]);
        replicas.erase(replicas.begin() + static_cast<std::ptrdiff_t>(place));
      } else if (const auto best = best_for(partitions_[i], replicas.size())) {
        replicas.push_back(*best);
      } else {
        is_enough = false;
        break;
      }
      replace(i, std::move(replicas));
    }
  }
  return is_enough;
}

std::vector<PlacedPartition> ReplicaPlan::drain(NodeId node) {
  std::vector<PlacedPartition> stuck;
  if (const auto found = hosts_.find(node); found != hosts_.end())
    found->second.accepts_replicas = false;
  for (std::size_t i = 0; i < partitions_.size(); ++i) {
    auto replicas = partitions_[i].replicas;
    const auto at = std::find(replicas.begin(), replicas.end(), node);
    if (at == replicas.end()) continue;
    const auto best = best_for(partitions_[i], static_cast<std::size_t>(at - replicas.begin()));
    if (!best) {
      stuck.push_back(partitions_[i]);
      continue;
    }
    *at = *best;
    replace(i, std::move(replicas));
  }
  return stuck;
}

void ReplicaPlan::balance() {
  spread_over_racks();
  while (balance_replicas()) {
  }
  while (balance_leaders()) {
  }
}

void ReplicaPlan::spread_over_racks() {
  for (std::size_t i = 0; i < partitions_.size(); ++i) {
    for (std::size_t place = partitions_[i].replicas.size(); place-- > 0;) {
      const auto& partition = partitions_[i];
      const auto host = hosts_.find(partition.replicas[place]);
      if (host == hosts_.end() || in_rack(partition, host->second.rack, place) == 0) continue;
      const auto best = best_for(partition, place);
      if (!best || in_rack(partition, hosts_.at(*best).rack, place) > 0) continue;
      auto replicas = partition.replicas;
      replicas[place] = *best;
      replace(i, std::move(replicas));
    }
  }
}

/// Moves one replica from a node to another that has at least two fewer. Returns false if no such
/// move is left.
bool ReplicaPlan::balance_replicas() {
  std::vector<NodeId> by_load;
  by_load.reserve(hosts_.size());
  for (const auto& [id, host] : hosts_) by_load.push_back(id);
  std::sort(by_load.begin(), by_load.end(), [&](NodeId a, NodeId b) {
    const auto of_a = hosts_.at(a).replicas;
    const auto of_b = hosts_.at(b).replicas;
    return of_a != of_b ? of_a > of_b : a < b;
  });
  for (const auto from : by_load) {
    for (auto to = by_load.rbegin(); to != by_load.rend(); ++to) {
      if (hosts_.at(*to).replicas + 2 > hosts_.at(from).replicas) break;
      if (hosts_.at(*to).accepts_replicas && move_one(from, *to)) return true;
    }
  }
  return false;
}

/// Moves a replica of the topic that is most unevenly spread between the two nodes, relative to its
/// number of replicas. That spreads every topic's load over all nodes, not only the largest
/// topic's.
bool ReplicaPlan::move_one(NodeId from, NodeId to) {
  std::map<std::string_view, double> gains;
  const auto gain_of = [&](const std::string& topic) {
    const auto [gain, is_new] = gains.try_emplace(topic, 0);
    if (!is_new) return gain->second;
    const auto share = [&](NodeId id) {
      const auto& of_topic = hosts_.at(id).of_topic;
      const auto found = of_topic.find(topic);
      return found == of_topic.end() ? 0.0 : static_cast<double>(found->second);
    };
    return gain->second = (share(from) - share(to)) / static_cast<double>(of_topic_.at(topic));
  };
  std::optional<std::pair<std::size_t, std::size_t>> best;
  for (std::size_t i = 0; i < partitions_.size(); ++i) {
    const auto& partition = partitions_[i];
    const auto at = std::find(partition.replicas.begin(), partition.replicas.end(), from);
    if (at == partition.replicas.end() || has(partition.replicas, to)) continue;
    // Never unbalance a topic that is spread evenly.
    const auto least = best ? gain_of(partitions_[best->first].topic) : 0;
    if (gain_of(partition.topic) <= least) continue;
    const auto place = static_cast<std::size_t>(at - partition.replicas.begin());
    if (in_rack(partition, hosts_.at(to).rack, place) >
        in_rack(partition, hosts_.at(from).rack, place)) {
      continue;
    }
    best = {i, place};
  }
  if (!best) return false;
  auto replicas = partitions_[best->first].replicas;
  replicas[best->second] = to;
  replace(best->first, std::move(replicas));
  return true;
}

/// Changes one preferred leader by reordering replicas, which moves no data. Balances the leaders
/// of each topic, and the total per node as far as that unbalances no topic.
bool ReplicaPlan::balance_leaders() {
  const auto led = [](const Host& host, const std::string& topic) {
    const auto found = host.led_of_topic.find(topic);
    return found == host.led_of_topic.end() ? std::size_t{0} : found->second;
  };
  for (std::size_t i = 0; i < partitions_.size(); ++i) {
    const auto& topic = partitions_[i].topic;
    const auto first = hosts_.find(partitions_[i].replicas.front());
    if (first == hosts_.end()) continue;
    for (std::size_t place = 1; place < partitions_[i].replicas.size(); ++place) {
      const auto other = hosts_.find(partitions_[i].replicas[place]);
      if (other == hosts_.end() || !other->second.accepts_replicas) continue;
      const auto here = led(first->second, topic);
      const auto there = led(other->second, topic);
      const bool levels_all = there < here && other->second.leaders + 2 <= first->second.leaders;
      if (there + 2 > here && !levels_all) continue;
      auto replicas = partitions_[i].replicas;
      std::swap(replicas[0], replicas[place]);
      replace(i, std::move(replicas));
      return true;
    }
  }
  return false;
}

std::vector<PlacedPartition> ReplicaPlan::moves() const {
  std::vector<PlacedPartition> changed;
  for (std::size_t i = 0; i < partitions_.size(); ++i) {
    if (partitions_[i] != before_[i]) changed.push_back(partitions_[i]);
  }
  return changed;
}

}  // namespace millrace::controller
