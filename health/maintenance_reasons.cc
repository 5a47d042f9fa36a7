#include "health/maintenance_reasons.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "base/duration_text.h"
#include "health/report.h"
#include "health/stop_reasons.h"

namespace millrace::health {
namespace {

/// Stopping a node makes none of these worse.
constexpr std::array<std::string_view, 3> kKindsUnrelatedToStops{"late_transaction", "restoring",
                                                                 "rack_decides"};

bool is_fenced_in(const ClusterSnapshot& cluster, NodeId node) {
  const auto broker = std::ranges::find(cluster.brokers, node, &BrokerState::id);
  return broker == cluster.brokers.end() || broker->is_fenced;
}

/// `node`, and the nodes that have neither a vote nor a replica.
std::set<NodeId> nodes_to_spare(NodeId node, const ClusterSnapshot& cluster) {
  std::set<NodeId> spare;
  for (const BrokerState& broker : cluster.brokers) spare.insert(broker.id);
  for (const QuorumReplica& voter : cluster.quorum.voters) spare.erase(voter.node);
  for (const TopicState& topic : cluster.topics) {
    for (const PartitionState& partition : topic.partitions) {
      for (const NodeId replica : partition.replicas) spare.erase(replica);
    }
  }
  spare.insert(node);
  return spare;
}

}  // namespace

HealthReasons maintenance_turn(const ClusterSnapshot& cluster, NodeId except) {
  const auto& turn = cluster.maintenance;
  if (!turn || turn->node == except) return {};
  return {{"maintenance", "node " + to_string(turn->node),
           fmt::format("node {0} has held the turn for maintenance for {1}{2}; if that work is "
                       "abandoned, millrace maintenance end {0} --force ends it",
                       turn->node.value(), age_text(std::chrono::milliseconds(turn->held_ms)),
                       turn->reason.empty() ? "" : " (" + turn->reason + ")")}};
}

HealthReasons reasons_against_maintenance(NodeId node, const ClusterSnapshot& cluster,
                                          bool accepts_downtime) {
  if (HealthReasons held = maintenance_turn(cluster, node); !held.empty()) return held;
  const bool is_down = is_fenced_in(cluster, node);
  const std::set<NodeId> spare = nodes_to_spare(node, cluster);
  HealthReasons reasons = evaluate_health(cluster).reasons;
  std::erase_if(reasons, [&](const HealthReason& reason) {
    return std::ranges::count(kKindsUnrelatedToStops, reason.kind) > 0 ||
           (is_down && reason.subject.starts_with("topic ")) ||
           (!reason.nodes.empty() && std::ranges::includes(spare, reason.nodes));
  });
  if (!reasons.empty() || is_down) return reasons;
  reasons = certificates_to_renew(node, cluster.conditions);
  // In a healthy cluster, what remains has too few replicas by its configuration.
  return !reasons.empty() || accepts_downtime ? reasons : reasons_not_to_stop(node, cluster);
}

HealthReasons reasons_to_keep_turn(NodeId node, const ClusterSnapshot& cluster) {
  const std::string subject = "node " + to_string(node);
  if (is_fenced_in(cluster, node) || cluster.unreachable.contains(node))
    return {{"broker_fenced", subject, subject + " does not serve"}};
  std::size_t behind = 0;
  for (const TopicState& topic : cluster.topics) {
    behind += static_cast<std::size_t>(
        std::ranges::count_if(topic.partitions, [&](const PartitionState& partition) {
          return partition.leader != kNoNode && std::ranges::count(partition.replicas, node) > 0 &&
                 std::ranges::count(partition.isr, node) == 0;
        }));
  }
  if (behind == 0) return {};
  return {{"under_replicated", subject,
           fmt::format("{} of the replicas of {} are not in sync", behind, subject)}};
}

}  // namespace millrace::health
