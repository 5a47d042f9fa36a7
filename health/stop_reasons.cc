#include "health/stop_reasons.h"

#include <fmt/format.h>

#include <algorithm>

#include "health/zone_safety.h"

namespace millrace::health {
namespace {

/// Counts the partitions of one topic that would have no leader, or fewer in-sync replicas than
/// min.insync.replicas, if a node were stopped.
struct Affected {
  std::size_t without_leader = 0;
  std::size_t refusing = 0;
};

Affected affected(NodeId node, const TopicState& topic) {
  Affected found;
  for (const auto& partition : topic.partitions) {
    const auto& isr = partition.isr;
    // This node may have the only remaining copy of a partition without a leader.
    const auto& replicas = partition.replicas;
    const bool holds = std::find(replicas.begin(), replicas.end(), node) != replicas.end();
    if (partition.leader == kNoNode && holds) {
      ++found.without_leader;
      continue;
    }
    if (std::find(isr.begin(), isr.end(), node) == isr.end()) continue;
    if (isr.size() == 1) {
      ++found.without_leader;
    } else if (static_cast<int>(isr.size()) - 1 < partition.min_isr) {
      ++found.refusing;
    }
  }
  return found;
}

std::string partitions(std::size_t count) {
  return fmt::format("{} partition{}", count, count == 1 ? "" : "s");
}

}  // namespace

HealthReasons reasons_not_to_stop(NodeId node, const ClusterSnapshot& cluster) {
  HealthReasons reasons;
  for (const auto& topic : cluster.topics) {
    const auto& name = topic.name;
    const int min_isr = topic.min_insync_replicas.value_or(1);
    const auto found = affected(node, topic);
    if (found.without_leader > 0) {
      reasons.push_back(
          {"no_leader", "topic " + name,
           fmt::format("{} of {} would have no leader: no other in-sync replica is running",
                       partitions(found.without_leader), name)});
    }
    if (found.refusing > 0) {
      reasons.push_back({"writes_refused", "topic " + name,
                         fmt::format("{} of {} would refuse records with acks=all: fewer than "
                                     "min.insync.replicas={} would be in sync",
                                     partitions(found.refusing), name, min_isr)});
    }
  }
  const auto& quorum = cluster.quorum;
  const auto unavailable = unavailable_voters(cluster);
  const auto votes = [&](const QuorumReplica& voter) { return voter.node == node; };
  const auto heard =
      std::count_if(quorum.voters.begin(), quorum.voters.end(), [&](const auto& voter) {
        return !votes(voter) && std::ranges::count(unavailable, voter.node) == 0;
      });
  if (std::any_of(quorum.voters.begin(), quorum.voters.end(), votes) &&
      static_cast<std::size_t>(heard) < majority_of(quorum.voters.size())) {
    reasons.push_back({"no_majority", "quorum",
                       fmt::format("{} of {} voters would be left, which is no majority: nothing "
                                   "could be changed",
                                   heard, quorum.voters.size())});
  }
  return reasons;
}

HealthReasons certificates_to_renew(NodeId node, const std::map<NodeId, NodeCondition>& nodes) {
  auto reasons = bad_certificates(nodes);
  std::erase_if(reasons, [&](const HealthReason& reason) {
    const NodeId owner = *reason.nodes.begin();
    return owner != node && nodes.at(owner).certificate != CertificateCondition::kExpired;
  });
  return reasons;
}

}  // namespace millrace::health
