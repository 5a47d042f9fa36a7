#pragma once

#include <cstdint>
#include <string>

#include "base/backoff.h"
#include "base/clock.h"
#include "base/ids.h"
#include "broker/limits.h"
#include "broker/replication/messages.h"

namespace millrace::broker {

/// The leader's view of one follower of a partition: what the follower has, what it may be sent,
/// and how long it has lagged. Owned by the partition's Followers, for one leader epoch.
///
/// Invariants:
///  1. Within a session, each message of data begins where the previous one ended. A new session
///     begins at the follower's log end offset.
///  2. An acknowledgement counts only in its own session; those of older sessions are ignored.
class FollowerProgress {
 public:
  explicit FollowerProgress(MonotonicTime now) : caught_up_at_(now), keeps_up_since_(now) {}

  /// Begins a session. Requires: the follower's log is a prefix of the leader's, up to
  /// `request.log_end`. The leader's compaction may have removed tombstones below `purged_end`.
  void attach(const AttachRequest& request, Offset log_end, MonotonicTime now,
              Offset purged_end = Offset(0));
  /// Ends the session, because the stream is lost or a newer incarnation of the follower's broker
  /// has registered.
  void detach() { is_attached_ = false; }
  /// Returns false, and changes nothing, for an ack of another session or of records never sent.
  bool on_ack(const ReplicaAck& ack, Offset log_end, MonotonicTime now);
  /// Called when the leader writes new records. `written_end` is the end offset before that write.
  void on_write(Offset written_end, MonotonicTime now);
  /// The follower may lack any number of records, so it has not kept up either.
  void restart_lag_clock(MonotonicTime now) { caught_up_at_ = keeps_up_since_ = now; }
  /// The leader has sent the records below `next`, with this high watermark and log start offset.
  void on_sent(Offset next, Offset high_watermark, Offset log_start);
  /// Delays the return to the ISR of a follower that was removed for being too slow. The delay
  /// grows with each removal.
  void hold_off(MonotonicTime now);
  /// Tracks has_kept_up(), which also ends that delay. To be called with each ISR check.
  void observe_lag(Offset log_end, MonotonicTime now);

  [[nodiscard]] bool is_attached() const { return is_attached_; }
  /// Whether the leader should send records: the follower is attached, has disk space, and has not
  /// been sent all records below `written_end`.
  [[nodiscard]] bool needs_records(Offset written_end) const {
    return is_attached_ && has_room_ && next_ < written_end;
  }
  [[nodiscard]] bool needs_offsets(Offset high_watermark, Offset log_start) const {
    return is_attached_ && (sent_high_watermark_ != high_watermark || sent_log_start_ != log_start);
  }
  /// Returns the offset of the next record to send. Requires: is_attached().
  [[nodiscard]] Offset next() const { return next_; }
  /// Whether the leader has removed tombstones that the follower has not received, for records that
  /// the follower may have. The follower then has to copy the log from scratch.
  [[nodiscard]] bool has_missed_tombstones(const storage::CompactionMarks& ours) const {
    return ours.has_lost_deletions_for(next_, copied_purged_end_);
  }
  [[nodiscard]] SessionNumber number() const { return number_; }
  [[nodiscard]] BrokerEpoch broker_epoch() const { return broker_epoch_; }
  [[nodiscard]] Offset acked_end() const { return acked_end_; }
  /// Returns the follower's log start offset. Returns kNoOffset while the follower is detached, and
  /// `fallback` if the follower runs an older release that does not report the offset.
  [[nodiscard]] Offset log_start(Offset fallback) const {
    if (!is_attached_) return kNoOffset;
    return reports_log_start_ ? log_start_ : fallback;
  }
  /// Returns how long the follower has lacked records below `log_end`.
  [[nodiscard]] Duration behind(Offset log_end, MonotonicTime now) const;
  [[nodiscard]] bool is_held_off(MonotonicTime now) const { return now < hold_off_until_; }
  /// Whether the lag has been at most kKeepUpLagMax for kKeepUpTime, with a disk that is not slow.
  /// Requires: observe_lag() was called at `now`.
  [[nodiscard]] bool has_kept_up(MonotonicTime now) const {
    return now - keeps_up_since_ >= kKeepUpTime;
  }
  /// Whether the follower reports that its disk is slow.
  [[nodiscard]] bool is_slow() const { return is_slow_; }
  [[nodiscard]] bool has_consumers() const { return has_consumers_; }
  [[nodiscard]] std::string describe() const;

 private:
  bool is_attached_ = false;
  bool has_room_ = true;
  bool is_slow_ = false;
  bool has_consumers_ = false;
  SessionNumber number_{0};
  BrokerEpoch broker_epoch_ = kNoBrokerEpoch;
  Offset next_ = kNoOffset;
  Offset copied_purged_end_{0};   // see AttachRequest::purged_end
  Offset acked_end_ = kNoOffset;  // kept while detached: the records are on the follower's disk
  Offset log_start_ = kNoOffset;
  bool reports_log_start_ = false;
  Offset sent_high_watermark_ = kNoOffset;
  Offset sent_log_start_ = kNoOffset;
  // The lag clock: the follower had all records at caught_up_at_. An ack that reaches
  // log_end_at_last_ack_ proves that the follower has caught up to the time last_ack_at_.
  MonotonicTime caught_up_at_;
  MonotonicTime last_ack_at_;
  Offset log_end_at_last_ack_ = kNoOffset;
  MonotonicTime hold_off_until_;
  Backoff hold_off_{kRejoinDelayMin, kRejoinDelayMax};
  MonotonicTime keeps_up_since_;
};

}  // namespace millrace::broker
