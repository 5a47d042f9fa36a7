#pragma once

#include <cstdint>
#include <string>

#include "base/clock.h"
#include "base/ids.h"
#include "broker/replication/messages.h"

namespace millrace::broker {

/// One follower of a partition as its leader sees it: what it has, what it may be sent, and since
/// when it lacks something. Owned by the partition's Followers, for one leader epoch.
///
/// Invariants:
///  1. What is sent begins where the last of it ended; a new attachment begins anew.
///  2. An end counts for the attachment that told it: an older one's is passed over.
class FollowerProgress {
 public:
  explicit FollowerProgress(MonotonicTime now) : caught_up_at_(now) {}

  /// The follower's log is a prefix of ours up to `ask.log_end`. `purged_end`: deletions below may
  /// be gone in ours.
  void attach(const AttachRequest& ask, Offset log_end, MonotonicTime now,
              Offset purged_end = Offset(0));
  /// The stream is lost, or another incarnation has registered.
  void detach() { is_attached_ = false; }
  /// False for an ack of another attachment, or of an end that was never sent: nothing has changed.
  bool on_ack(const ReplicaAck& ack, Offset log_end, MonotonicTime now);
  /// The leader has written records from `written_end` on.
  void on_write(Offset written_end, MonotonicTime now);
  void restart_lag_clock(MonotonicTime now) { caught_up_at_ = now; }
  /// Data up to `next` and these ends leave for the follower.
  void on_sent(Offset next, Offset high_watermark, Offset log_start);
  /// It was taken out of the in-sync replicas because it was too slow: it has to wait before it
  /// joins again, longer each time.
  void hold_off(MonotonicTime now);

  [[nodiscard]] bool is_attached() const { return is_attached_; }
  /// Whether there is something to send below `written_end`.
  [[nodiscard]] bool wants_data(Offset written_end) const {
    return is_attached_ && has_room_ && next_ < written_end;
  }
  [[nodiscard]] bool wants_ends(Offset high_watermark, Offset log_start) const {
    return is_attached_ && (told_high_watermark_ != high_watermark || told_log_start_ != log_start);
  }
  /// Where the next data begins. Requires: is_attached().
  [[nodiscard]] Offset next() const { return next_; }
  /// Whether it lacks deletions that are gone here, of records that it may have: it has to be
  /// copied anew.
  [[nodiscard]] bool lacks_deletions(const storage::CompactionMarks& ours) const {
    return ours.has_lost_deletions_for(next_, copied_purged_end_);
  }
  [[nodiscard]] SessionNumber number() const { return number_; }
  [[nodiscard]] BrokerEpoch broker_epoch() const { return broker_epoch_; }
  [[nodiscard]] Offset acked_end() const { return acked_end_; }
  /// Where its log starts: kNoOffset while it is detached, and `unless_told` where it belongs to a
  /// release that does not tell.
  [[nodiscard]] Offset log_start(Offset unless_told) const {
    if (!is_attached_) return kNoOffset;
    return tells_log_start_ ? log_start_ : unless_told;
  }
  /// How long it has not had everything below `log_end`.
  [[nodiscard]] Duration behind(Offset log_end, MonotonicTime now) const;
  [[nodiscard]] bool is_held_off(MonotonicTime now) const { return now < hold_off_until_; }
  /// Whether it says that its disk is slow.
  [[nodiscard]] bool is_slow() const { return is_slow_; }
  [[nodiscard]] std::string describe() const;

 private:
  bool is_attached_ = false;
  bool has_room_ = true;
  bool is_slow_ = false;
  SessionNumber number_{0};
  BrokerEpoch broker_epoch_ = kNoBrokerEpoch;
  Offset next_ = kNoOffset;
  Offset copied_purged_end_{0};   // of the log that it was copied from
  Offset acked_end_ = kNoOffset;  // kept while detached: it is on the follower's disk
  Offset log_start_ = kNoOffset;
  bool tells_log_start_ = false;
  Offset told_high_watermark_ = kNoOffset;
  Offset told_log_start_ = kNoOffset;
  // The lag clock: it had everything at caught_up_at_. An ack that reaches the log end of the last
  // ack proves that it had everything then.
  MonotonicTime caught_up_at_;
  MonotonicTime last_ack_at_;
  Offset log_end_at_last_ack_ = kNoOffset;
  MonotonicTime hold_off_until_;
  Duration hold_off_{0};
};

}  // namespace millrace::broker
