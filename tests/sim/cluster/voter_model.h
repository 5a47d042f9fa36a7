#pragma once

#include <array>
#include <map>

#include "tests/sim/cluster/replica_network.h"

namespace millrace::sim {

inline constexpr std::array kSimulatedVoters{NodeId(1), NodeId(2), NodeId(3)};

/// Places the controller of a MetadataQuorum on one of three voters, so that the cuts and spikes of
/// the brokers' network decide whom it reaches, whether it commits, and when it is replaced.
///
/// Owner: the MetadataQuorum.
class VoterModel {
 public:
  explicit VoterModel(const ReplicaNetwork& network) : network_(network) {}

  /// To be called with each tick of an active controller. Returns false when it has to resign.
  bool keeps_leading(MonotonicTime now);
  /// Moves the controller to a voter that reaches another one. Returns false if there is none.
  bool try_elect(Random& random, Offset log_end, MonotonicTime now);
  void on_committed(Offset end);

  [[nodiscard]] NodeId leader() const { return leader_; }
  [[nodiscard]] bool has_majority() const;
  [[nodiscard]] bool reaches(NodeId node) const { return network_.delivers(leader_, node); }
  [[nodiscard]] bool is_connected(NodeId node) const {
    return reaches(node) && network_.delivers(node, leader_);
  }
  /// See raft::Raft::is_leaderless_voter().
  [[nodiscard]] bool is_leaderless(NodeId voter, Offset applied_end, MonotonicTime now) const;

 private:
  struct Voter {
    MonotonicTime heard;
    Offset log_end{0};
  };

  const ReplicaNetwork& network_;
  NodeId leader_ = kSimulatedVoters.front();
  MonotonicTime had_majority_at_;
  std::map<NodeId, Voter> voters_;
};

}  // namespace millrace::sim
