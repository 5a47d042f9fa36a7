#include "health/links.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <functional>

namespace millrace::health {
namespace {

using LinkFilter = std::function<bool(const NodeLink&)>;

/// A node, and those at the other ends of its faulty links.
struct FaultyLinks {
  NodeId node;
  std::set<NodeId> others;

  [[nodiscard]] std::string others_text() const {
    std::vector<std::int32_t> ids;
    ids.reserve(others.size());
    for (const NodeId id : others) ids.push_back(id.value());
    return fmt::format("node{} {}", ids.size() == 1 ? "" : "s", fmt::join(ids, ", "));
  }
  [[nodiscard]] HealthReason reason(std::string kind, std::string message) const {
    return {std::move(kind), "node " + to_string(node), std::move(message), 0, {node}};
  }
};

bool has_link(const ClusterSnapshot& cluster, const LinkFilter& filter) {
  return std::ranges::any_of(cluster.conditions, [&](const auto& node) {
    return std::ranges::any_of(node.second.links, filter);
  });
}

bool is_fenced(const ClusterSnapshot& cluster, NodeId node) {
  const auto found = std::ranges::find(cluster.brokers, node, &BrokerState::id);
  return found != cluster.brokers.end() && found->is_fenced;
}

/// Assigns each faulty link to one of its ends: to a fenced node, else to the one with more of
/// them.
std::vector<FaultyLinks> group_by_node(const ClusterSnapshot& cluster,
                                       const LinkFilter& is_faulty) {
  std::map<NodeId, std::set<NodeId>> ends;
  for (const auto& [node, condition] : cluster.conditions) {
    for (const NodeLink& link : condition.links) {
      if (!is_faulty(link)) continue;
      ends[node].insert(link.to);
      ends[link.to].insert(node);
    }
  }
  std::vector<FaultyLinks> groups;
  while (!ends.empty()) {
    auto worst = ends.extract(std::ranges::max_element(ends, {}, [&](const auto& each) {
      return std::pair(is_fenced(cluster, each.first), each.second.size());
    }));
    for (auto& [node, others] : ends) others.erase(worst.key());
    if (!worst.mapped().empty()) groups.push_back({worst.key(), std::move(worst.mapped())});
  }
  return groups;
}

/// Nodes notice at slightly different times that a process has ended, so for half a second one of
/// them may still vouch for it.
bool is_running(const ClusterSnapshot& cluster, NodeId node) {
  return cluster.conditions.contains(node) || has_link(cluster, [&](const NodeLink& link) {
           return link.to == node && !link.is_broken;
         });
}

}  // namespace

bool is_link_broken_to(const ClusterSnapshot& cluster, NodeId node) {
  return has_link(cluster, [&](const NodeLink& link) { return link.to == node && link.is_broken; });
}

HealthReasons broken_links(const ClusterSnapshot& cluster) {
  const auto is_broken = [&](const NodeLink& link) {
    return link.is_broken && is_running(cluster, link.to);
  };
  HealthReasons reasons;
  for (const FaultyLinks& links : group_by_node(cluster, is_broken)) {
    reasons.push_back(links.reason(
        "link_broken",
        fmt::format("node {} runs, but has no working connection with {}; check routes, firewalls "
                    "and certificates for the controller listener, in both directions",
                    links.node.value(), links.others_text())));
  }
  return reasons;
}

HealthReasons silent_brokers(const ClusterSnapshot& cluster) {
  HealthReasons reasons;
  for (const BrokerState& broker : cluster.brokers) {
    const bool is_reported = broker.is_fenced || cluster.unreachable_leaders.contains(broker.id);
    if (is_reported || is_running(cluster, broker.id) || !is_link_broken_to(cluster, broker.id))
      continue;
    const std::string subject = "node " + to_string(broker.id);
    reasons.push_back({"node_unreachable",
                       subject,
                       subject + " does not respond to the other nodes",
                       0,
                       {broker.id}});
  }
  return reasons;
}

HealthReasons slow_links(const ClusterSnapshot& cluster) {
  std::map<NodeId, std::int32_t> slowest_ms;
  for (const auto& [node, condition] : cluster.conditions) {
    for (const NodeLink& link : condition.links) {
      for (const NodeId end : {node, link.to})
        slowest_ms[end] = std::max(slowest_ms[end], link.slow_round_trip_ms);
    }
  }
  HealthReasons reasons;
  for (const FaultyLinks& links :
       group_by_node(cluster, [](const NodeLink& link) { return link.slow_round_trip_ms > 0; })) {
    reasons.push_back(links.reason(
        "link_slow",
        fmt::format(
            "round trips between node {0} and {1} take up to {2} ms; check the network and the "
            "load of these nodes, or move leadership away with millrace node demote {0}",
            links.node.value(), links.others_text(), slowest_ms[links.node])));
  }
  return reasons;
}

HealthReasons differing_metadata(const ClusterSnapshot& cluster) {
  HealthReasons reasons;
  for (const FaultyLinks& links : group_by_node(cluster, &NodeLink::has_other_metadata)) {
    reasons.push_back(links.reason(
        "metadata_differs",
        fmt::format("node {} has different metadata than {}, for example because disks were "
                    "formatted again; keep all disks, and see docs/operations/recovery.md",
                    links.node.value(), links.others_text())));
  }
  return reasons;
}

HealthReasons unregistered_voters(const ClusterSnapshot& cluster) {
  HealthReasons reasons;
  if (!has_link(cluster, [](const NodeLink&) { return true; })) return reasons;
  for (const QuorumReplica& voter : cluster.quorum.voters) {
    const bool is_reported = cluster.quorum.has_fetch_times && voter.is_silent();
    if (is_reported || std::ranges::count(cluster.brokers, voter.node, &BrokerState::id) > 0)
      continue;
    const std::string subject = "node " + to_string(voter.node);
    reasons.push_back(
        {"voter_missing",
         subject,
         subject +
             " is a voter and has not registered yet; start it, or check /readyz on its HTTP port",
         0,
         {voter.node}});
  }
  return reasons;
}

void correct_advice_for_silent_nodes(const ClusterSnapshot& cluster, HealthReasons& reasons) {
  for (HealthReason& reason : reasons) {
    if (reason.kind != "broker_fenced" && reason.kind != "voter_missing" &&
        reason.kind != "node_unreachable")
      continue;
    const NodeId node = *reason.nodes.begin();
    if (!is_link_broken_to(cluster, node)) continue;
    if (!is_running(cluster, node)) {
      reason.advice =
          "its links to the other nodes are down: start it, or, if it runs, check its network and "
          "its log";
      continue;
    }
    reason.advice = "it runs, and returns by itself once its links work";
    reason.message = reason.message.substr(0, reason.message.find(';')) + "; " + reason.advice;
  }
}

}  // namespace millrace::health
