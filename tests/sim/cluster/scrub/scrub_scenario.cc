#include "tests/sim/cluster/scrub/scrub_scenario.h"

#include <fmt/format.h>

#include <algorithm>

#include "tests/sim/cluster/replica_check.h"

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
bool ScrubScenario::corrupt_replica(NodeId node, const broker::PartitionStats& leader,
                                    bool is_cache_hit) {
  Machine& machine = cluster_.brokers().at(node).machine;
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
  ++counts_[static_cast<std::size_t>(*rot)];
  cluster_.say(fmt::format("{}: node {}, {} at offset {}",
                           kRotNames[static_cast<std::size_t>(*rot)], node.value(),
                           batches[hit].file, batches[hit].header.base_offset.value()));
  return true;
}

/// Describes why the cluster, including its files on disk, is not fully repaired; nullopt if it is.
std::optional<std::string> ScrubScenario::find_unrepaired() {
  if (!cluster_.is_whole()) return "a node is down, or a replica is not in sync";
  for (const auto& [node, stats] : cluster_.all_replicas()) {
    auto fault = stats.scrub.damage.empty() ? find_rot(cluster_.disk(node), stats.topic, stats.id)
                                            : stats.scrub.damage;
    if (fault) return fmt::format("node {}: {}", node.value(), *fault);
  }
  return std::nullopt;
}

void ScrubScenario::wait_for_repair() {
  for (const auto end = cluster_.now() + kRepairTime;;) {
    cluster_.run_for(seconds(2));
    const auto fault = find_unrepaired();
    if (!fault) return;
    if (cluster_.now() >= end) cluster_.violate("D4: not repaired: " + *fault);
    // The last checksums of a closed segment wait for a checkpoint, which no commit round of an
    // idle cluster starts.
    if (cluster_.now() < end - kRepairTime / 4) continue;
    for (auto& [node, broker] : cluster_.brokers()) {
      if (broker.process) broker.process->checkpoint_if_idle();
    }
  }
}

/// D4: corruption in all but one replica of a partition is found and repaired while clients
/// continue, whether or not they read those records.
void ScrubScenario::finish() {
  if (!cluster_.plan().has_rot) return;
  wait_for_repair();
  for (int round = 0; round < kRotRounds; ++round) {
    has_corrupted_files_ = true;
    for (const auto& [leader, stats] : cluster_.all_replicas()) {
      if (!stats.is_leader) continue;
      std::vector<NodeId> nodes = cluster_.image().partition(stats.id)->replicas;
      nodes.erase(nodes.begin() + static_cast<std::ptrdiff_t>(random_.below(nodes.size())));
      for (const NodeId node : nodes) {
        if (random_.chance(5, 6)) corrupt_replica(node, stats, random_.chance(1, 2));
      }
    }
    if (random_.chance(1, 3))
      workload_.consumer(random_.below(cluster_.partitions().size())).read_again();
    if (random_.chance(1, 4)) {
      cluster_.run_for(Duration(random_.between(0, Duration(seconds(10)).count())));
      auto broker =
          std::next(cluster_.brokers().begin(),
                    static_cast<std::ptrdiff_t>(random_.below(cluster_.brokers().size())));
      faults_.inject(random_.chance(1, 2) ? ClusterTrouble::kKill : ClusterTrouble::kPowerCut,
                     broker->second);
    }
    wait_for_repair();
    has_corrupted_files_ = false;
    compare_replicas(cluster_);
  }
}

/// D4: if both of two replicas are corrupt, neither drops a record.
void ScrubScenario::check_last() {
  if (!cluster_.plan().has_two_replicas) return;
  wait_for_repair();
  has_corrupted_files_ = true;
  const TopicPartitionId id = cluster_.partitions().front();
  auto before = cluster_.all_replicas();
  std::erase_if(before, [&](const auto& each) { return each.second.id != id; });
  for (const auto& [node, stats] : before) {
    if (!corrupt_replica(node, stats, true)) return;
  }
  cluster_.run_for(kWaitingTime);
  for (const auto& [node, stats] : cluster_.all_replicas()) {
    if (stats.id != id) continue;
    if (stats.log_end < before.front().second.high_watermark)
      cluster_.violate(fmt::format("D4: node {} has dropped records that no other replica can read",
                                   node.value()));
  }
}

}  // namespace millrace::sim
