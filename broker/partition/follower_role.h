#pragma once

#include <array>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>

#include "broker/partition/local_replica.h"
#include "storage/log/truncation.h"

namespace millrace::broker {

/// Returns the ack that a follower sends when it drops `data` without appending it. The ack only
/// gives back the flow-control credit, so that the leader stops counting these bytes as in flight.
inline ReplicaAck credit_for_dropped(const ReplicaData& data) {
  return {data.id,   data.leader_epoch, data.session,
          kNoOffset, data.data_class,   data.batches.size()};
}

/// The part of a replica's follower state that has to survive role changes. The FollowerRole is
/// destroyed when the replica becomes the leader, so the Partition owns this struct and passes it
/// to each new FollowerRole.
struct FollowerHistory {
  SessionNumber session{0};        // of the last AttachRequest
  bool has_room = true;            // false after the disk was found full
  std::optional<Offset> locating;  // the offset of the truncation that the I/O pool is locating
  std::uint64_t received_bytes =
      0;  // since the high watermark last advanced; used as the size of the next advance
};

/// The state that a replica has only while it is not the leader: its session with the leader. The
/// follower attaches (opens a session with an AttachRequest), truncates what the leader does not
/// have, appends what arrives, and acknowledges what is durable. Owned by the Partition.
///
///   waiting -> attaching -> following
///      ^           |-> truncating -> waiting      (the log diverges from the leader's)
///      |           |-> restarting -> waiting      (the leader's log starts after this log's end)
///      +-- the stream is lost, the disk is full, or the data does not continue the log
///
/// Invariants:
///  1. While the replica is in the ISR or the ELR, it never truncates below its high watermark,
///     whatever the leader says.
///  2. The follower appends only data of the current session that begins at its log end offset.
///  3. The follower attaches only when all its records are written and its last truncation is
///     durable.
///  4. The follower returns the flow-control credit for each received byte exactly once.
class FollowerRole {
 public:
  struct Leader {
    NodeId node = kNoNode;  // kNoNode: the partition has no leader
    LeaderEpoch epoch = kNoLeaderEpoch;
    bool is_connected = false;
  };

  /// Both arguments outlive the role.
  FollowerRole(LocalReplica& replica, FollowerHistory& history)
      : replica_(replica), context_(replica.context), history_(history) {}

  /// Ends the session with the previous leader, and starts to follow `leader`. `broker_epoch` is
  /// this node's own broker epoch, which the follower sends in its AttachRequest.
  void follow(const Leader& leader, BrokerEpoch broker_epoch);
  void on_stream(bool is_connected);

  /// Acknowledges the follower's progress, raises its log start offset towards the leader's, and
  /// attaches or truncates when due. To be called after every event and every tick. Requires: the
  /// log is usable.
  void advance();

  // These three require a usable log.
  void on_attach_response(const AttachResponse& response);
  void on_data(const ReplicaData& data);
  /// Called when the I/O pool has found the file position for the truncation at offset `located`,
  /// which advance() requested.
  void on_truncation_located(std::optional<Offset> located, Result<storage::TruncationPoint> cut);

  /// Called when a truncation or a reset of the log has become durable.
  void on_truncated();
  /// Called when the disk is full and the log has dropped the records that it could not write. The
  /// follower ends its session, and reports the full disk in its next AttachRequest.
  void on_write_failed();
  /// Called when a full disk may have free space again. If the follower has reported the full disk
  /// to the leader, the follower attaches again so that the leader resumes sending records.
  void on_room();

  [[nodiscard]] const Leader& leader() const { return leader_; }
  /// Whether corruption prevents the truncation that the leader requires, so that the follower
  /// cannot attach in this leader epoch.
  [[nodiscard]] bool is_truncation_blocked() const { return is_truncation_blocked_; }
  /// Whether the follower is between sessions (state `waiting`): it is not attaching to the leader,
  /// following it, or truncating or resetting its log.
  [[nodiscard]] bool is_idle() const { return state_ == State::kWaiting; }
  [[nodiscard]] bool is_following() const { return state_ == State::kFollowing; }
  /// Whether the follower has to restart at the tier's end, and its metadata has a tier that
  /// reaches far enough.
  [[nodiscard]] bool can_restart_from_tier() const {
    return is_idle() && awaits_tier() && tier_end_min_ <= replica_.tier.state->end;
  }
  void on_restarted_from_tier();
  /// Whether the follower needs ticks, to retry its AttachRequest after a backoff or a timeout.
  [[nodiscard]] bool needs_ticks() const {
    return leader_.is_connected && (state_ == State::kWaiting || state_ == State::kAttaching);
  }
  [[nodiscard]] std::string describe() const;

 private:
  enum class State { kWaiting, kAttaching, kFollowing, kTruncating, kRestarting };
  /// Batches that are appended to the log but not yet written to disk. The follower returns their
  /// flow-control credit after the write.
  struct UnwrittenData {
    Offset end_offset;
    DataClass data_class;
    std::uint64_t bytes;
  };

  [[nodiscard]] storage::Log& log() const { return *replica_.log; }
  [[nodiscard]] bool is_of_this_session(LeaderEpoch epoch, SessionNumber session) const {
    return epoch == leader_.epoch && session == history_.session;
  }
  [[nodiscard]] bool is_attached_or_attaching() const {
    return state_ == State::kFollowing || state_ == State::kAttaching;
  }
  /// Ends the session; the follower attaches again at `until` at the earliest.
  void wait(MonotonicTime until);
  void acknowledge(Offset acked_end);
  void maybe_attach(Offset acked_end);
  void maybe_drop_corruption();
  void maybe_plan_truncation();
  void begin_truncation(Offset at);
  void begin_restart(Offset at, std::int64_t markers_before = 0);
  void on_diverged(const AttachResponse& response);
  [[nodiscard]] bool awaits_tier() const;
  bool try_await_tier(Offset at);
  void on_reset(const AttachResponse& response);
  /// Reports a message of the leader as inconsistent, and attaches again later.
  void reject(const std::string& why);
  Status append(const ReplicaData& data);
  void follow_log_start();
  void keep_high_watermark_in_log();
  void add_credit(DataClass data_class, std::uint64_t bytes);
  void add_credit_below(Offset end);
  void return_all_credit();
  void send_acks(bool has_progress);

  LocalReplica& replica_;
  PartitionContext& context_;
  FollowerHistory& history_;
  Leader leader_;
  BrokerEpoch broker_epoch_ = kNoBrokerEpoch;
  State state_ = State::kWaiting;
  MonotonicTime retry_at_;
  std::optional<Offset> truncate_at_;  // set in kTruncating
  bool is_truncation_blocked_ = false;
  Offset leader_log_start_{0};
  Offset tier_end_min_ = kNoOffset;  // for the restart that the follower waits for
  bool is_slow_ = false;             // whether this node's disk was slow at the last advance()
  // What the follower has last reported to the leader.
  Offset reported_end_ = kNoOffset;
  Offset reported_log_start_ = kNoOffset;
  bool reported_room_ = true;
  bool reported_slow_ = false;
  std::deque<UnwrittenData> unwritten_;
  std::array<std::uint64_t, 2> credit_{};  // the bytes to return to the leader, by DataClass
};

}  // namespace millrace::broker
