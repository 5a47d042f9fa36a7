#include "node/metadata/broker_session.h"

#include <algorithm>

namespace millrace::node {

BrokerSession::BrokerSession(NodeId id, IncarnationId incarnation, BrokerEpoch epoch,
                             Duration heartbeat_interval, Exits exits)
    : id_(id),
      incarnation_(incarnation),
      epoch_(epoch),
      heartbeat_interval_(heartbeat_interval),
      exits_(std::move(exits)) {}

void BrokerSession::set_disk(std::chrono::microseconds sync_time, bool is_slow) {
  sync_time_ = sync_time;
  if (std::exchange(is_disk_slow_, is_slow) == is_slow) return;
  last_heartbeat_.reset();
  // The last response may be waiting for metadata that the same disk has to store first.
  if (is_slow) asked_.reset();
}

void BrokerSession::set_controller(NodeId controller) {
  if (std::exchange(controller_, controller) == controller) return;
  last_heartbeat_.reset();
  asked_.reset();
}

void BrokerSession::on_response_arrived(MonotonicTime sent_at, Offset metadata_end,
                                        Duration peer_sync_time) {
  // Heartbeats that have waited for a controller get their responses together, before any disk
  // could store the new controller's entries. They count as one.
  if (sent_at < last_stalled_response_) return;
  // Where all disks are slow, a save outlasts many heartbeats.
  if (stalled_responses_ > 0 && now_ - last_stalled_response_ < 3 * peer_sync_time) return;
  stalled_responses_ = metadata_end > metadata_end_ ? stalled_responses_ + 1 : 0;
  if (stalled_responses_ > 0) last_stalled_response_ = now_;
}

void BrokerSession::tick(MonotonicTime now, Offset metadata_end) {
  now_ = now;
  if (std::exchange(metadata_end_, metadata_end) != metadata_end) stalled_responses_ = 0;
  if (ended_ || (asked_ && now - *asked_ < kAnswerPatience)) return;
  if (serves_ && fenced_ && !leaves_) {
    return ask({controller::UnfenceBroker{id_, incarnation_, incomplete_}},
               &BrokerSession::on_unfenced);
  }
  // A broker that leaves asks again as soon as it was answered.
  if (!leaves_ && last_heartbeat_ && now - *last_heartbeat_ < heartbeat_interval_) return;
  last_heartbeat_ = now;
  ask({controller::BrokerHeartbeat{id_, epoch_, metadata_end, leaves_, sync_time_,
                                   is_disk_slow_ || stalled_responses_ >= kStalledResponsesMax,
                                   unreachable_}},
      &BrokerSession::on_heartbeat);
}

void BrokerSession::ask(controller::Command command,
                        void (BrokerSession::*on_answer)(const controller::CommandResult& result)) {
  asked_ = now_;
  exits_.submit(std::move(command), [this, on_answer, asked = now_, question = ++question_](
                                        const controller::CommandResult& result) {
    if (ended_) return;
    // A late answer, too, proves that the controller heard the question.
    if (!result.error) exits_.accepted(asked, result.metadata_end);
    if (question == question_) asked_.reset();
    // On a slow network every response arrives after the next request has left.
    if (question < last_response_ || (result.error && question != question_)) return;
    last_response_ = question;
    (this->*on_answer)(result);
  });
}

/// Any error but this one passes: the next heartbeat tries again.
bool BrokerSession::is_lost(const controller::CommandResult& result) {
  if (!result.error || result.error->code != ErrorCode::kInvalidRequest) return false;
  ended_ = true;
  exits_.replaced(*result.error);
  return true;
}

void BrokerSession::on_heartbeat(const controller::CommandResult& result) {
  if (is_lost(result) || result.error) return;
  fenced_ = result.is_fenced;
  if (!leaves_ || !result.may_shut_down) return;
  ended_ = true;
  exits_.may_stop();
}

void BrokerSession::on_unfenced(const controller::CommandResult& result) {
  if (is_lost(result) || result.error) return;
  fenced_ = false;
  incomplete_.clear();  // they may have everything again when it is asked for the next time
  if (!std::exchange(was_unfenced_, true)) exits_.unfenced();
}

}  // namespace millrace::node
