#include <fmt/format.h>

#include <algorithm>

#include "tests/sim/cluster/cluster_world.h"

namespace millrace::sim {
namespace {

using std::chrono::seconds;

constexpr int kRotRounds = 6;
/// Corruption is found and repaired within this time, even on two replicas one after the other.
constexpr Duration kRepairTime = seconds(150);
/// Two scrub intervals and a few turns of the leaders.
constexpr Duration kWaitingTime = seconds(45);

}  // namespace

/// Corrupts a committed batch of the node's replica. Returns false if nothing was corrupted.
bool ClusterWorld::rot_replica(NodeId node, const broker::PartitionStats& leader,
                               bool is_cache_hit) {
  Machine& machine = brokers_.at(node).machine;
  auto batches = stored_batches(*machine.disk, leader.topic, leader.id.partition);
  std::erase_if(batches, [&](const StoredAt& each) {
    return each.header.end_offset() > leader.high_watermark;
  });
  // Nobody reads the deleted records at the start of a segment.
  const auto deleted = static_cast<std::size_t>(std::ranges::count_if(
      batches, [&](const StoredAt& each) { return each.header.end_offset() <= leader.log_start; }));
  if (batches.size() == deleted) return false;
  machine.is_harmed = true;
  const std::size_t hit = deleted + random_.below(batches.size() - deleted);
  const auto rot = rot_batch(*machine.disk, random_, batches, hit, is_cache_hit);
  if (!rot) return false;
  ++run_.rots[static_cast<std::size_t>(*rot)];
  say(fmt::format("{}: node {}, {} at offset {}", kRotNames[static_cast<std::size_t>(*rot)],
                  node.value(), batches[hit].file, batches[hit].header.base_offset.value()));
  return true;
}

std::vector<std::pair<NodeId, broker::PartitionStats>> ClusterWorld::all_replicas() const {
  std::vector<std::pair<NodeId, broker::PartitionStats>> all;
  for (const auto& [id, broker] : brokers_) {
    if (!broker.process) continue;
    for (auto& stats : broker.process->partition_stats()) all.emplace_back(id, std::move(stats));
  }
  return all;
}

/// Describes why the cluster, including its files on disk, is not fully repaired; nullopt if it is.
std::optional<std::string> ClusterWorld::find_unrepaired() {
  if (!is_whole()) return "a node is down, or a replica is not in sync";
  for (const auto& [node, stats] : all_replicas()) {
    auto fault = stats.scrub.damage.empty()
                     ? find_rot(*brokers_.at(node).machine.disk, stats.topic, stats.id)
                     : stats.scrub.damage;
    if (fault) return fmt::format("node {}: {}", node.value(), *fault);
  }
  return std::nullopt;
}

void ClusterWorld::wait_for_repair() {
  for (const auto end = scheduler_.now() + kRepairTime;;) {
    run_until(seconds(2), [] { return false; });
    const auto fault = find_unrepaired();
    if (!fault) return;
    if (scheduler_.now() >= end) oracle_.violate("D4: not repaired: " + *fault);
  }
}

/// D4: corruption in all but one replica of a partition is found and repaired while clients
/// continue, whether or not they read those records.
void ClusterWorld::check_scrubbing() {
  wait_for_repair();
  for (int round = 0; round < kRotRounds; ++round) {
    has_rot_ = true;
    for (const auto& [leader, stats] : all_replicas()) {
      if (!stats.is_leader) continue;
      std::vector<NodeId> nodes = quorum_->committed()->partition(stats.id)->replicas;
      nodes.erase(nodes.begin() + static_cast<std::ptrdiff_t>(random_.below(nodes.size())));
      for (const NodeId node : nodes) {
        if (random_.chance(5, 6)) rot_replica(node, stats, random_.chance(1, 2));
      }
    }
    if (random_.chance(1, 3)) consumers_[random_.below(consumers_.size())]->read_again();
    if (random_.chance(1, 4)) {
      run_until(Duration(random_.between(0, Duration(seconds(10)).count())), [] { return false; });
      auto broker =
          std::next(brokers_.begin(), static_cast<std::ptrdiff_t>(random_.below(brokers_.size())));
      make(random_.chance(1, 2) ? ClusterTrouble::kKill : ClusterTrouble::kPowerCut,
           broker->second);
    }
    wait_for_repair();
    has_rot_ = false;
    compare_replicas();
  }
}

/// D4: if both of two replicas are corrupt, neither drops a record.
void ClusterWorld::check_both_damaged() {
  wait_for_repair();
  has_rot_ = true;
  const TopicPartitionId id = partitions().front();
  auto before = all_replicas();
  std::erase_if(before, [&](const auto& each) { return each.second.id != id; });
  for (const auto& [node, stats] : before) {
    if (!rot_replica(node, stats, true)) return;
  }
  run_until(kWaitingTime, [] { return false; });
  for (const auto& [node, stats] : all_replicas()) {
    if (stats.id != id) continue;
    if (stats.log_end < before.front().second.high_watermark)
      oracle_.violate(fmt::format("D4: node {} has dropped records that no other replica can read",
                                  node.value()));
  }
}

}  // namespace millrace::sim
