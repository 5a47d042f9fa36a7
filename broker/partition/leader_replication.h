#pragma once

#include <cstddef>
#include <optional>
#include <utility>

#include "broker/partition/local_replica.h"
#include "broker/replication/followers.h"

namespace millrace::broker {

/// The leader's side of the replication protocol for one partition: it accepts followers, builds
/// the messages with their records, and proposes ISR changes. ReplicaFeed decides when records are
/// sent. Owned by the LeaderRole.
class LeaderReplication {
 public:
  /// `replica` outlives this object.
  explicit LeaderReplication(LocalReplica& replica) : replica_(replica) {}

  [[nodiscard]] Followers& followers() { return followers_; }
  [[nodiscard]] const Followers& followers() const { return followers_; }

  /// Compares the follower's log with the leader's, and sets the outcome in `response`. Requires:
  /// the request is of this leader epoch, and the replica is not offline.
  void attach(NodeId follower, const AttachRequest& request, AttachResponse& response);

  /// Plans to read the follower's next records: at most `bytes_max`, but at least one batch.
  /// Returns nothing if there is nothing to send now.
  std::optional<storage::ReadPlan> plan_send(NodeId follower, std::size_t bytes_max);
  /// Sends the batches in `read` to the follower. Returns false if the follower has to reset its
  /// log first. Requires: `read` is the result of a plan from plan_send() that is not outdated.
  bool send_records(NodeId follower, const storage::ReadResult& read);
  enum class OffsetChange : std::uint8_t { kNone, kOnlyHighWatermark, kLogStartOrFollowers };
  /// Returns what has changed since the last call.
  OffsetChange take_offset_change();
  enum class Recipients : std::uint8_t { kAll, kWithConsumers };
  /// Sends the high watermark and the log start offset, in a message without records, to each
  /// attached follower that has not been sent the current values.
  void send_offsets(Recipients recipients = Recipients::kAll);

  /// Returns the ISR change to request from the controller now, if any.
  std::optional<controller::IsrChange> propose_isr(bool has_corruption);
  /// Returns the offset from which compaction has to keep tombstones, because an attached follower
  /// has not received them yet. A follower that misses a tombstone has to copy the whole log again.
  [[nodiscard]] Offset tombstone_limit() const;

 private:
  [[nodiscard]] Offset first_offset_to_send() const;
  [[nodiscard]] ReplicaData empty_data_for(NodeId follower, const FollowerProgress& progress) const;
  void reset_follower(NodeId follower, Offset to);

  LocalReplica& replica_;
  Followers followers_;
  std::pair<Offset, Offset> last_offsets_;  // log start and high watermark at take_offset_change()
};

}  // namespace millrace::broker
