#include "node/quorum/automatic_formation.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "raft/messages.h"
#include "raft/planted.h"

namespace millrace::node {
namespace {

bool awaits_formation(const PeerMonitor& peers) {
  return !peers.quorum().knows_quorum && !peers.quorum().first_voters.empty();
}

std::optional<NodeId> node_with_quorum(const PeerMonitor& peers) {
  for (const auto& [node, peer] : peers.peers()) {
    if (peer.status.knows_quorum) return node;
  }
  return std::nullopt;
}

/// Whether the node has reported the same first voters since this process started.
bool is_ready_to_form(const PeerMonitor& peers, NodeId node) {
  const auto found = peers.peers().find(node);
  return found != peers.peers().end() && found->second.as_of &&
         found->second.status.first_voters == peers.quorum().first_voters;
}

}  // namespace

std::optional<raft::VoterSet> voters_to_form(const raft::Replica& self, const PeerMonitor& peers) {
  const std::vector<NodeId>& first = peers.quorum().first_voters;
  if (!awaits_formation(peers) || self.id != std::ranges::min(first) || node_with_quorum(peers))
    return std::nullopt;
  std::vector<raft::Replica> voters{self};
  for (const NodeId node : first) {
    if (is_ready_to_form(peers, node)) voters.push_back({node, peers.peers().at(node).directory});
  }
  const std::size_t needed =
      planted(raft::Bug::kMajorityForms) ? first.size() / 2 + 1 : first.size();
  if (voters.size() < needed) return std::nullopt;
  return raft::VoterSet(std::move(voters));
}

std::string formation_obstacle(const PeerMonitor& peers) {
  const auto self = peers.self().value();
  for (const auto& [node, peer] : peers.peers()) {
    if (!raft::are_different_histories(peer.status.history, peers.quorum().history)) continue;
    return fmt::format(
        "nodes {} and {} belong to two clusters that were formed with the same id, and take "
        "nothing from each other: keep both disks, and see docs/operations/recovery.md",
        self, node.value());
  }
  if (!awaits_formation(peers)) return "";
  if (const auto node = node_with_quorum(peers)) {
    return fmt::format(
        "node {} is empty and has no vote, and node {} has the cluster's metadata: start a "
        "majority of the voters with their disks; if those are lost, see "
        "docs/operations/recovery.md",
        self, node->value());
  }
  std::vector<std::int32_t> missing;
  for (const NodeId node : peers.quorum().first_voters) {
    if (node != peers.self() && !is_ready_to_form(peers, node)) missing.push_back(node.value());
  }
  if (missing.empty()) return "";
  return fmt::format(
      "node {} is empty, and a new cluster forms only when all first voters are: start node {} "
      "with the same list of voters, or check the network",
      self, fmt::join(missing, " and "));
}

}  // namespace millrace::node
