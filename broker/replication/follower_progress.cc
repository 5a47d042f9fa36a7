#include "broker/replication/follower_progress.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "broker/limits.h"
#include "broker/planted.h"

namespace millrace::broker {

void FollowerProgress::attach(const AttachRequest& request, Offset log_end, MonotonicTime now,
                              Offset purged_end) {
  if (request.broker_epoch != broker_epoch_) {
    hold_off_.reset();
    hold_off_until_ = {};
  }
  if (!std::exchange(is_attached_, true)) keeps_up_since_ = now;
  has_room_ = request.has_room;
  is_slow_ = request.is_slow;
  number_ = request.session;
  broker_epoch_ = request.broker_epoch;
  next_ = request.log_end;
  // An empty follower has no record that a removed tombstone would have deleted.
  copied_purged_end_ = request.last_epoch == kNoLeaderEpoch ? purged_end : request.purged_end;
  acked_end_ = planted(Bug::kAttachedEndCounted) ? request.log_end
                                                 : std::min(request.acked_end, request.log_end);
  log_start_ = request.log_start;
  reports_log_start_ = request.reports_log_start;
  sent_high_watermark_ = kNoOffset;
  sent_log_start_ = kNoOffset;
  if (acked_end_ >= log_end) caught_up_at_ = now;
  last_ack_at_ = now;
  log_end_at_last_ack_ = log_end;
}

bool FollowerProgress::on_ack(const ReplicaAck& ack, Offset log_end, MonotonicTime now) {
  if (!is_attached_ || ack.session != number_ || ack.acked_end > next_) return false;
  acked_end_ = std::max(acked_end_, ack.acked_end);
  log_start_ = std::max(log_start_, ack.log_start);
  is_slow_ = ack.is_slow;
  has_consumers_ = ack.has_consumers;
  if (acked_end_ >= log_end) {
    caught_up_at_ = now;
  } else if (acked_end_ >= log_end_at_last_ack_) {
    caught_up_at_ = std::max(caught_up_at_, last_ack_at_);
  } else {
    return true;  // still below log_end_at_last_ack_, which remains the target
  }
  last_ack_at_ = now;
  log_end_at_last_ack_ = log_end;
  return true;
}

void FollowerProgress::on_write(Offset written_end, MonotonicTime now) {
  if (acked_end_ >= written_end) caught_up_at_ = now;
}

void FollowerProgress::on_sent(Offset next, Offset high_watermark, Offset log_start) {
  next_ = next;
  sent_high_watermark_ = high_watermark;
  sent_log_start_ = log_start;
}

void FollowerProgress::hold_off(MonotonicTime now) {
  // The delay starts over if the follower has kept up for longer than its last delay.
  if (now - hold_off_until_ > hold_off_.last()) hold_off_.reset();
  hold_off_until_ = now + hold_off_.next();
  keeps_up_since_ = now;
}

void FollowerProgress::observe_lag(Offset log_end, MonotonicTime now) {
  if (!is_attached_ || is_slow_ || behind(log_end, now) > kKeepUpLagMax) keeps_up_since_ = now;
  if (is_held_off(now) && has_kept_up(now)) hold_off_until_ = now;
}

Duration FollowerProgress::behind(Offset log_end, MonotonicTime now) const {
  return acked_end_ >= log_end ? Duration(0) : now - caught_up_at_;
}

std::string FollowerProgress::describe() const {
  if (!is_attached_) return fmt::format("detached acked={}", acked_end_.value());
  return fmt::format("session={} next={} acked={}{}", number_.value(), next_.value(),
                     acked_end_.value(), has_room_ ? "" : " full");
}

}  // namespace millrace::broker
