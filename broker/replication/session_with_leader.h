#pragma once

#include <array>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>

#include "base/clock.h"
#include "base/ids.h"
#include "broker/replication/messages.h"
#include "broker/shard_output.h"
#include "storage/log.h"
#include "storage/truncation.h"

namespace millrace::broker {

/// Tells the leader that data which nobody here takes is no longer under way.
inline ReplicaAck given_back(const ReplicaData& data) {
  return {data.id,   data.leader_epoch, data.session,
          kNoOffset, data.data_class,   data.batches.size()};
}

/// One leader of a partition as its follower sees it: attaches, cuts what the leader does not have,
/// appends what arrives and reports what is durable. Owned by the Partition, which gives it the log
/// with each call and answers for nothing while it follows.
///
///   waiting -> attaching -> following
///      ^           |-> truncating -> waiting      (our log goes on differently than the leader's)
///      |           |-> restarting -> waiting      (the leader's log begins behind our end)
///      +-- the stream is lost, the disk is full, or what arrives does not fit
///
/// Invariants:
///  1. Nothing below the high watermark is cut, whatever the leader says, while this replica is in
///     sync or eligible to lead.
///  2. Only data of the present attachment that begins at the log end is appended.
///  3. An attachment begins when nothing is on its way to the disk that a cut could meet, and after
///     a cut is durable.
///  4. Every byte of data that arrives is given back to the leader's window once.
class SessionWithLeader {
 public:
  /// What the leader said of its log.
  struct LeaderState {
    Offset high_watermark;
    Offset log_start;
  };

  struct Leader {
    NodeId node = kNoNode;  // kNoNode: nobody leads
    LeaderEpoch epoch = kNoLeaderEpoch;
    bool is_connected = false;
  };

  explicit SessionWithLeader(TopicPartitionId id) : id_(id) {}

  /// From now on it is `leader` that is followed, by this node's incarnation `self`. What was under
  /// way of the leader before is over.
  void follow(const Leader& leader, BrokerEpoch self, ShardOutput& outbox);
  void on_stream(bool is_connected);
  /// Whether this replica counts neither as in sync nor as eligible to lead. Only then damage in
  /// its log may be cut off, to be fetched again.
  void set_expendable(bool is_expendable) { is_expendable_ = is_expendable; }
  /// Whether this node's disk is slow. The leader is told with the next advance().
  void set_slow(bool is_slow) { is_slow_ = is_slow; }

  /// Reports what is durable or written since, and does what can be done now: attaching, planning a
  /// cut. To be called after every other call, every event of the log and every tick.
  void advance(storage::Log& log, Offset acked_end, Now now, ShardOutput& outbox);

  void on_answer(const AttachResponse& answer, storage::Log& log, Offset high_watermark,
                 MonotonicTime now, ShardOutput& outbox);
  /// Nothing when it was dropped.
  std::optional<LeaderState> on_data(const ReplicaData& data, storage::Log& log, Now now,
                                     ShardOutput& outbox);
  /// The cut that advance() asked for was located.
  void on_cut(Result<storage::Cut> cut, storage::Log& log, Now now, ShardOutput& outbox);

  /// A cut or a new beginning is durable.
  void on_truncated();
  /// The log took back what was not written; the disk is full.
  void on_write_failed(ShardOutput& outbox);
  /// The disk may have room again.
  void on_room();

  [[nodiscard]] NodeId leader() const { return leader_.node; }
  [[nodiscard]] bool is_connected() const { return leader_.is_connected; }
  /// Whether damage keeps it from a cut that the leader asks for: it cannot attach in this epoch.
  [[nodiscard]] bool is_cut_blocked() const { return is_cut_blocked_; }
  /// Whether nothing is asked of the leader or the disk.
  [[nodiscard]] bool is_idle() const { return state_ == State::kWaiting; }
  /// Whether time alone may bring about something.
  [[nodiscard]] bool waits() const {
    return leader_.is_connected && (state_ == State::kWaiting || state_ == State::kAttaching);
  }
  [[nodiscard]] std::string describe() const;

 private:
  enum class State { kWaiting, kAttaching, kFollowing, kTruncating, kRestarting };
  /// Data that was appended and is not written yet.
  struct Arrived {
    Offset end_offset;
    DataClass data_class;
    std::uint64_t bytes;
  };

  [[nodiscard]] bool is_of_this_session(LeaderEpoch epoch, SessionNumber session) const {
    return epoch == leader_.epoch && session == session_;
  }
  void wait(MonotonicTime until);
  void report(const storage::Log& log, Offset acked_end, ShardOutput& outbox);
  void maybe_attach(storage::Log& log, Offset acked_end, MonotonicTime now, ShardOutput& outbox);
  void maybe_drop_damage(storage::Log& log);
  void maybe_plan_cut(storage::Log& log, TimestampMs wall, ShardOutput& outbox);
  void on_diverged(const AttachResponse& answer, storage::Log& log, Offset high_watermark,
                   MonotonicTime now, ShardOutput& outbox);
  void on_reset(const AttachResponse& answer, storage::Log& log, MonotonicTime now,
                ShardOutput& outbox);
  void refuse(const std::string& what, MonotonicTime now, ShardOutput& outbox);
  Status append(const ReplicaData& data, storage::Log& log, TimestampMs wall);
  void take(DataClass data_class, std::uint64_t bytes);
  void give_back(ShardOutput& outbox) { send_acks(false, outbox); }
  void send_acks(bool has_news, ShardOutput& outbox);
  void take_arrived_below(Offset end);

  const TopicPartitionId id_;
  Leader leader_;
  BrokerEpoch self_ = kNoBrokerEpoch;
  bool is_expendable_ = false;
  bool is_cut_blocked_ = false;
  bool has_room_ = true;
  bool told_room_ = true;
  bool is_slow_ = false;
  bool told_slow_ = false;
  State state_ = State::kWaiting;
  SessionNumber session_{0};
  MonotonicTime retry_at_;
  std::optional<Offset> cut_at_;    // while truncating
  std::optional<Offset> locating_;  // where a cut is being located, on the I/O pool
  Offset reported_end_ = kNoOffset;
  Offset reported_start_ = kNoOffset;  // log start
  std::deque<Arrived> arrived_;
  std::array<std::uint64_t, 2> taken_{};  // by class: to be given back
};

}  // namespace millrace::broker
