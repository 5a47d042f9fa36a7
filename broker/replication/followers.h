#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "broker/replication/follower_progress.h"
#include "broker/replication/isr_changes.h"
#include "broker/replication/leader_and_isr.h"
#include "broker/replication/messages.h"
#include "broker/replication/replica_set.h"
#include "controller/metadata/command.h"

namespace millrace::broker {

/// What became of a proposal. kDone: the image that shows it has come. kUnknown: it may still be
/// carried out.
enum class ProposalOutcome { kDone, kRefused, kUnknown };
/// To the proposal that was made in this partition epoch.
struct IsrChangeResult {
  TopicPartitionId id;
  PartitionEpoch proposed_in;
  ProposalOutcome outcome;
};

/// Whether another incarnation of `node` has registered than the one of `epoch`. One that this node
/// has not heard of yet may be newer than its metadata.
inline bool is_superseded(const BrokerStates& brokers, NodeId node, BrokerEpoch epoch) {
  const auto found = brokers.find(node);
  return found != brokers.end() && found->second.epoch > epoch;
}

/// Ends of the leader's own log.
struct LeaderEnds {
  /// A follower's lag is measured against this end: the leader cannot send what it has not written.
  Offset written_end;
  Offset high_watermark;
  Offset epoch_start;  // log end when this node became leader
  Offset log_start{0};
  bool is_damaged = false;  // then it needs every follower, however slow
};

/// The replicas of one partition as its leader sees them, in one leader epoch: who is attached, who
/// has what, who is in sync. Owned by LeaderReplication.
///
/// Invariants: those of ReplicaSet, and
///  1. What a follower acknowledged counts only for the incarnation that is registered.
///  2. One proposal at most is under way, and only its answer or a newer partition epoch ends it:
///     until then who may have been added counts as in sync.
class Followers {
 public:
  Followers() = default;
  Followers(NodeId self, const LeaderAndIsr& role, MonotonicTime now);

  /// The same leader epoch, perhaps another ISR or other replicas.
  void on_role(const LeaderAndIsr& role, MonotonicTime now);
  /// Incarnations that are gone lose their sessions and what they acknowledged.
  void on_brokers(const BrokerStates& brokers);

  // From the followers.
  /// Requires: the logs were compared, and the follower's is a prefix. False for a stranger.
  bool attach(NodeId from, const AttachRequest& ask, Offset written_end, MonotonicTime now,
              Offset purged_end = Offset(0));
  /// False, and nothing has changed, for whoever is not attached or tells what cannot be.
  bool on_ack(NodeId from, const ReplicaAck& ack, Offset written_end, MonotonicTime now);
  void on_stream_lost(NodeId node);

  // From the leader's own log.
  /// The leader has written records from `written_end` on.
  void on_write(Offset written_end, MonotonicTime now);
  /// The leader has kept the follower waiting, so its lag counts from `now`. kNoNode: all
  /// followers.
  void restart_lag_clock(NodeId follower, MonotonicTime now);
  void on_own_end(Offset acked_end) { replicas_.advance(self_, acked_end); }

  /// What to ask of the controller now. The proposal counts as under way from then on.
  std::optional<controller::IsrChange> propose(const TopicPartitionId& id, const LeaderEnds& ends,
                                               const BrokerStates& brokers, const IsrLimits& limits,
                                               MonotonicTime now);
  /// Passed over unless it is about the proposal that is under way: an earlier leadership of this
  /// node may have left one.
  void on_answer(const IsrChangeResult& answer);

  [[nodiscard]] const ReplicaSet& replicas() const { return replicas_; }
  [[nodiscard]] std::map<NodeId, FollowerProgress>& sessions() { return sessions_; }
  [[nodiscard]] const std::map<NodeId, FollowerProgress>& sessions() const { return sessions_; }
  [[nodiscard]] DataClass class_of(NodeId node) const;
  /// Whether every other in-sync replica follows this leader now. If not, another may lead already.
  [[nodiscard]] bool is_followed() const;
  /// Whether in-sync followers are attached and have not acknowledged everything below `log_end`.
  [[nodiscard]] bool lack_records(Offset log_end) const;
  /// The lowest log start among the replicas that may lead next: the in-sync ones and those whose
  /// broker serves. `own` is the leader's. kNoOffset while that of one of them is not known.
  [[nodiscard]] Offset log_start_everywhere(const BrokerStates& brokers, Offset own) const;
  /// Those of the replicas that are not in sync, for messages to people.
  [[nodiscard]] std::vector<NodeId> out_of_sync() const;
  [[nodiscard]] std::string describe() const;

 private:
  [[nodiscard]] std::vector<FollowerStanding> standings(const BrokerStates& brokers,
                                                        const LeaderEnds& ends,
                                                        MonotonicTime now) const;
  [[nodiscard]] controller::IsrChange make_proposal(const TopicPartitionId& id,
                                                    const std::vector<NodeId>& members) const;

  NodeId self_ = kNoNode;
  LeaderAndIsr role_;
  ReplicaSet replicas_;
  std::map<NodeId, FollowerProgress> sessions_;  // of every other replica
  std::optional<PartitionEpoch> proposed_in_;    // while a proposal is under way
  /// An earlier proposal may still be carried out: what it would add stays counted.
  bool is_outcome_unknown_ = false;
};

}  // namespace millrace::broker
