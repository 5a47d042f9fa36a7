#pragma once

#include <map>
#include <set>

#include "controller/metadata/image.h"
#include "node/metadata/metadata_host.h"
#include "node/peer/peers.h"
#include "node/quorum/quorum_host.h"

namespace millrace::node {

/// The other nodes as this one sees them: who may connect, who is connected, who is gone for
/// certain, and where each is to be found. Tells quorum and controller what follows from it.
///
/// Owner: ClusterMember. Lives on the metadata loop, while the connections are in use.
class OtherNodes {
 public:
  /// All outlive it.
  struct Surroundings {
    Peers& peers;
    QuorumHost& quorum;
    MetadataHost& metadata;
  };

  /// `fences_at_once`: see millrace.fast.fence.enable.
  OtherNodes(Surroundings surroundings, NodeId self, bool fences_at_once)
      : around_(surroundings), self_(self), fences_at_once_(fences_at_once) {}

  // See Peers::Handlers.
  Status admit(const PeerIdentity& peer, MonotonicTime now);
  void on_connected(const PeerIdentity& peer);
  void on_lost(const PeerIdentity& peer);
  void on_status(const PeerIdentity& peer, MonotonicTime now);
  /// Whether another node has refused this process because the disk with its node's vote is in use.
  [[nodiscard]] static bool is_second_disk_refusal(const Error& why);

  /// This node leads the quorum: what became of those that were lost before concerns it now.
  void on_leads();
  /// The cluster's metadata says where nodes are, and which are no longer of it.
  void on_image(const controller::MetadataImage& image);

  [[nodiscard]] std::set<NodeId> reached() const;
  /// Returns the lost nodes whose peer ports refuse connections. They are probed only while
  /// `is_needed`. To be called with every tick.
  std::vector<NodeId> find_stopped(bool is_needed, MonotonicTime now);

 private:
  struct Admitted {
    PeerIdentity peer;
    MonotonicTime heard_at;
  };

  [[nodiscard]] Status check_not_second_disk(const PeerIdentity& peer, MonotonicTime now) const;
  void look_for(const PeerIdentity& peer);
  void on_gone(const PeerIdentity& peer);

  const Surroundings around_;
  const NodeId self_;
  const bool fences_at_once_;
  std::map<NodeId, PeerIdentity> lost_;  // and not heard of again
  std::map<NodeId, Admitted> admitted_;  // whose stream to this node is up
  std::set<NodeId> stopped_;             // of `lost_`
  MonotonicTime next_probe_;
  std::map<NodeId, IncarnationId> reached_;           // a stream with it is up
  std::map<NodeId, controller::Endpoint> addresses_;  // given to the peers, from the metadata
};

}  // namespace millrace::node
