#include "node/assembly/other_nodes.h"

#include <fmt/format.h>

#include "node/log/log.h"

namespace millrace::node {

Status OtherNodes::admit(const PeerIdentity& peer) {
  if (peer.node == self_) {
    return fail(ErrorCode::kInvalidArgument,
                fmt::format("node {} is this node: two nodes have the same node.id, give one "
                            "another and format its directory again",
                            peer.node.value()));
  }
  const auto level = around_.metadata.image()->version_level();
  if (level < peer.versions.min || level > peer.versions.max) {
    return fail(ErrorCode::kUnsupportedVersion,
                fmt::format("node {} supports {} {} to {}, the cluster is at {}: start another "
                            "release of the program there",
                            peer.node.value(), controller::kVersionFeature, peer.versions.min,
                            peer.versions.max, level));
  }
  lost_.erase(peer.node);
  reached_[peer.node] = peer.incarnation;
  around_.peers.set_address(peer.node, peer.advertised);
  return {};
}

void OtherNodes::on_connected(const PeerIdentity& peer) {
  reached_[peer.node] = peer.incarnation;
  around_.quorum.on_contact({peer.node, peer.directory});
}

void OtherNodes::on_lost(const PeerIdentity& peer) {
  lost_[peer.node] = peer;
  // A newer process of that node may be connected already.
  if (const auto known = reached_.find(peer.node);
      known != reached_.end() && known->second == peer.incarnation) {
    reached_.erase(known);
  }
  look_for(peer);
}

void OtherNodes::on_leads() {
  for (const auto& [id, peer] : lost_) look_for(peer);
}

/// Whether the process is gone for certain: then nobody waits for it as a leader of the quorum, and
/// the controller need not wait for its session as a broker.
void OtherNodes::look_for(const PeerIdentity& peer) {
  const bool leads = around_.quorum.core().leader() == raft::Replica{peer.node, peer.directory};
  if (!leads && !around_.metadata.is_active()) return;
  // Not the node's latest address: that may belong to a second process with the same node id.
  around_.peers.probe(peer.advertised, [this, peer](bool all_refused) {
    if (all_refused && fences_at_once_) on_gone(peer);
  });
}

void OtherNodes::on_gone(const PeerIdentity& peer) {
  around_.quorum.on_gone({peer.node, peer.directory});
  if (!around_.metadata.is_active()) return;
  around_.metadata.submit(
      controller::Command{controller::ReportBrokerDeath{peer.node, peer.incarnation}},
      [peer](const controller::CommandResult& result) {
        if (!result.error) return;
        log_info("a broker whose process is gone was not fenced at once",
                 {{"node", peer.node.value()}, {"reason", result.error->message}});
      });
}

void OtherNodes::on_image(const controller::MetadataImage& image) {
  for (const auto& [id, broker] : image.brokers()) {
    if (id == self_ || !broker.peer) continue;
    auto& known = addresses_[id];
    if (known == *broker.peer) continue;
    known = *broker.peer;
    around_.peers.set_address(id, {known.host, known.port});
  }
  std::erase_if(addresses_, [&](const auto& each) {
    const auto id = each.first;
    if (image.broker(id) != nullptr || around_.quorum.voters().contains(id)) return false;
    around_.peers.forget(id);  // unregistered: nobody waits for it any more
    return true;
  });
}

std::set<NodeId> OtherNodes::reached() const {
  std::set<NodeId> nodes;
  for (const auto& [id, incarnation] : reached_) nodes.insert(id);
  return nodes;
}

}  // namespace millrace::node
