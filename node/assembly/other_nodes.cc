#include "node/assembly/other_nodes.h"

#include <fmt/format.h>

#include "node/log/log.h"

namespace millrace::node {

namespace {

/// A refusal is only a sentence, so the refused process recognizes it by these words.
constexpr std::string_view kSecondDiskText = "on the disk that has its vote";
/// The stream of a machine that has vanished stays open for longer.
constexpr Duration kRunningPeerSilenceMax = std::chrono::seconds(2);

}  // namespace

Status OtherNodes::admit(const PeerIdentity& peer, MonotonicTime now) {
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
  RETURN_IF_ERROR(check_not_second_disk(peer, now));
  admitted_[peer.node] = {peer, now};
  lost_.erase(peer.node);
  stopped_.erase(peer.node);
  reached_[peer.node] = peer.incarnation;
  around_.peers.set_address(peer.node, peer.advertised);
  return {};
}

/// A node's newer stream replaces its older one, so two processes would keep each other out.
Status OtherNodes::check_not_second_disk(const PeerIdentity& peer, MonotonicTime now) const {
  const auto found = admitted_.find(peer.node);
  if (found == admitted_.end()) return {};
  const auto& [other, heard_at] = found->second;
  if (other.directory == peer.directory || now - heard_at > kRunningPeerSilenceMax ||
      !around_.quorum.voters().contains({peer.node, other.directory}))
    return {};
  return fail(
      ErrorCode::kInvalidArgument,
      fmt::format("node {} is already running at {}, {}; give this process another node.id, "
                  "and format its directory again",
                  peer.node.value(), to_string(other.advertised), kSecondDiskText));
}

bool OtherNodes::is_second_disk_refusal(const Error& why) {
  return why.message.find(kSecondDiskText) != std::string::npos;
}

void OtherNodes::on_status(const PeerIdentity& peer, MonotonicTime now) {
  if (const auto known = admitted_.find(peer.node); known != admitted_.end())
    known->second.heard_at = now;
}

void OtherNodes::on_connected(const PeerIdentity& peer) {
  reached_[peer.node] = peer.incarnation;
  around_.quorum.on_contact({peer.node, peer.directory});
}

void OtherNodes::on_lost(const PeerIdentity& peer) {
  lost_[peer.node] = peer;
  if (const auto known = admitted_.find(peer.node);
      known != admitted_.end() && known->second.peer.incarnation == peer.incarnation) {
    admitted_.erase(known);
  }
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

std::vector<NodeId> OtherNodes::find_stopped(bool is_needed, MonotonicTime now) {
  constexpr Duration kStoppedProbeInterval = std::chrono::seconds(1);
  if (!is_needed || !fences_at_once_) {
    stopped_.clear();
  } else if (now >= next_probe_) {
    next_probe_ = now + kStoppedProbeInterval;
    for (const auto& [id, peer] : lost_) {
      around_.peers.probe(peer.advertised, [this, node = id](bool all_refused) {
        if (all_refused && !admitted_.contains(node)) {
          stopped_.insert(node);
        } else {
          stopped_.erase(node);
        }
      });
    }
  }
  return {stopped_.begin(), stopped_.end()};
}

std::set<NodeId> OtherNodes::reached() const {
  std::set<NodeId> nodes;
  for (const auto& [id, incarnation] : reached_) nodes.insert(id);
  return nodes;
}

}  // namespace millrace::node
