#pragma once

#include <optional>
#include <string>

#include "broker/partition/follower_role.h"
#include "broker/partition/replica_scrub.h"

namespace millrace::broker {

/// Detects corruption in one replica, and repairs it by replicating the corrupt records again from
/// the leader. Owned by the Partition.
///
/// After a read has failed, the replica reports the failure to the controller. The controller
/// elects another leader if necessary, and removes this replica from the ISR in a new leader epoch
/// as soon as enough other replicas are in sync. The replica then truncates the corrupt records and
/// receives them from the leader. If the leader is the only other in-sync replica, the leader first
/// has to scrub (read and verify) its whole log, so that the last good copy of a record is never
/// dropped.
class ReplicaRepair {
 public:
  /// `replica` outlives this object.
  explicit ReplicaRepair(LocalReplica& replica) : replica_(replica), context_(replica.context) {}

  // Scrubbing.

  /// Whether the replica can be scrubbed: false while it is offline or has known corruption.
  [[nodiscard]] bool can_be_scrubbed() const { return !replica_.is_offline() && !corruption_; }
  /// Whether a corrupt follower waits for this leader's scrub.
  [[nodiscard]] bool is_scrub_urgent() const { return replica_.is_leader() && scrub_.is_urgent(); }
  /// Returns the next read of the scrub, or nothing if the scrub is complete or has to wait for the
  /// log. Requires: can_be_scrubbed().
  std::optional<storage::ScrubPlan> plan_scrub() {
    return scrub_.plan(*replica_.log, context_.now);
  }
  void on_scrubbed(const storage::ScrubPlan& plan, Result<storage::ScrubStep> step);
  /// Sends a ScrubRequest to the leader if this follower's repair needs the leader's scrub.
  void maybe_request_scrub(const FollowerRole& follower) const;
  void on_scrub_request(NodeId from, const ScrubRequest& request);
  void on_scrub_response(NodeId from, const ScrubResponse& response);

  // Repair.

  /// Records that the record at `offset` exists but cannot be read.
  void on_read_failure(Offset offset, const Error& error);
  [[nodiscard]] bool has_corruption() const { return corruption_.has_value(); }
  /// Whether the controller can act on a corruption report from this replica. The replica has to be
  /// in the ISR. For a leader, another in-sync replica has to be able to take over; for a follower,
  /// enough in-sync replicas have to remain without it.
  [[nodiscard]] bool can_be_replaced() const;
  /// Adds a corruption report for the controller to the shard's output, if a report is due.
  void maybe_report();
  /// Allows the next corruption report at once: with the new metadata, the controller may accept a
  /// report that it refused before.
  void on_metadata_changed() { next_report_ = {}; }
  /// If it is safe to drop the corrupt records, marks the log as corrupt so that the follower
  /// truncates them. To be called only before the follower has attached in this leader epoch.
  /// Otherwise the leader, knowing the old log end offset, would add the follower to the ISR again
  /// during the truncation.
  void maybe_mark_corrupt();
  /// Forgets the known corruption: the truncation may have removed the corrupt record, and another
  /// record may take its offset.
  void on_truncated() { corruption_.reset(); }

  [[nodiscard]] ScrubStats stats() const;

 private:
  struct Corruption {
    Offset offset;  // the lowest one at which a read has failed
    std::string reason;
  };
  /// The sender, leader epoch and arrival time of the last ScrubResponse.
  struct ScrubbedLeader {
    NodeId node = kNoNode;
    LeaderEpoch epoch = kNoLeaderEpoch;
    MonotonicTime at;
  };

  [[nodiscard]] bool can_leave_isr() const;
  [[nodiscard]] bool can_leave_isr_only_after_scrub() const;
  [[nodiscard]] bool has_scrubbed_leader() const;

  LocalReplica& replica_;
  PartitionContext& context_;
  ReplicaScrub scrub_;
  std::optional<Corruption> corruption_;
  MonotonicTime next_report_;
  ScrubbedLeader scrubbed_leader_;
};

}  // namespace millrace::broker
