#include <fmt/format.h>

#include <algorithm>

#include "broker/limits.h"
#include "broker/partition/partition.h"
#include "broker/planted.h"

/// How a partition comes to lead and ceases to, and what it does before the leader changes: the old
/// leader stops taking appends when it hears of the new one, sends it what it lacks, and then
/// attaches to it. That is what the new leader waits for before it leads.
namespace millrace::broker {

namespace {

/// How long a change of leader may take: as long as an in-sync replica may lack records.
constexpr std::chrono::milliseconds kHandOverMax = kReplicaStallMax;
/// ... and how long nothing may arrive meanwhile: the other side may not have heard of the change,
/// or may be gone without anybody having noticed.
constexpr std::chrono::milliseconds kHandOverSilence{500};

void count_isr_change(const LeaderAndIsr& before, const LeaderAndIsr& after, ShardOutput& outbox) {
  const auto stay = static_cast<std::size_t>(std::count_if(
      before.isr.begin(), before.isr.end(), [&](NodeId id) { return contains(after.isr, id); }));
  outbox.isr_shrinks += stay < before.isr.size() ? 1 : 0;
  outbox.isr_expands += stay < after.isr.size() ? 1 : 0;
}

}  // namespace

void Partition::on_role(const LeaderAndIsr& role, const storage::LogConfig& config, Now now,
                        ShardOutput& outbox) {
  if (log_) log_->set_config(config);
  // A new log is whole.
  if (log_ && log_->bytes() == 0 && log_->scrub_progress() == storage::ScrubProgress())
    log_->note_scrub({.completed = now.wall});
  change_role(role, now, outbox);
}

bool Partition::may_go(const LeaderAndIsr& elsewhere, Now now, ShardOutput& outbox) {
  if (elsewhere.leader == kNoNode) return true;  // deleted
  // One that is about to lead hands on what it gets.
  if (is_leader() || hand_over_) change_role(elsewhere, now, outbox);
  return !hand_over_;
}

void Partition::change_role(const LeaderAndIsr& role, Now now, ShardOutput& outbox) {
  if (hand_over_ && role.leader_epoch > hand_over_->next.leader_epoch) {
    hand_over_->later = role;
  } else if (hand_over_) {
    hand_over_->next = role;
  } else if (role.leader != role_.leader && role.leader_epoch > role_.leader_epoch) {
    hand_over_ = HandOver{role, std::nullopt, now.mono + kHandOverMax, now.mono + kHandOverSilence};
  } else {
    return take_role(role, now, outbox);
  }
  if (is_leader()) followers_.on_brokers(around_.brokers);
  maybe_end_hand_over(now, outbox);
}

void Partition::maybe_end_hand_over(Now now, ShardOutput& outbox) {
  if (!hand_over_ || still_hands_over(now.mono)) return;
  const HandOver done = std::move(*hand_over_);
  hand_over_.reset();
  take_role(done.next, now, outbox);
  if (done.later) change_role(*done.later, now, outbox);
}

/// Not where the other side is out of reach, or does not get on.
bool Partition::still_hands_over(MonotonicTime now) {
  if (!log_ || fenced_ || log_->damage() || planted(Bug::kHandOverNotAwaited)) return false;
  Offset progress = log_->log_end();
  if (is_leader()) {
    const auto next = followers_.sessions().find(hand_over_->next.leader);
    if (next == followers_.sessions().end()) return false;
    // Just after a new leader epoch it has yet to attach again, and is known to have what is
    // committed.
    const bool is_attached = next->second.is_attached();
    if (!is_attached && !around_.leaders.contains(next->first)) return false;
    // Its own disk too: who waits for acks=1 would be told that nothing is certain.
    progress = std::min(is_attached ? next->second.acked_end() : high_watermark_, acked_end());
    if (progress >= log_->log_end()) return false;
  } else if (hand_over_->next.leader != self_ || !following_.is_connected() ||
             early_attaches_.contains(role_.leader)) {
    return false;
  }
  if (progress > hand_over_->progress) {
    hand_over_->progress = progress;
    hand_over_->silent_by = now + kHandOverSilence;
  }
  return now < std::min(hand_over_->ends_by, hand_over_->silent_by);
}

void Partition::take_role(const LeaderAndIsr& role, Now now, ShardOutput& outbox) {
  const bool is_same = role == role_;
  const bool is_new_epoch = role.leader_epoch != role_.leader_epoch || role.leader != role_.leader;
  if (role.leader == self_ && !role_.replicas.empty()) count_isr_change(role_, role, outbox);
  role_ = role;
  if (is_new_epoch && is_leader()) become_leader(now, outbox);
  if (is_new_epoch && !is_leader()) become_follower(outbox);
  // Appends that wait for a replica which has left go on waiting until enough are in sync again.
  if (!is_same && !is_new_epoch && is_leader()) followers_.on_role(role_, now.mono);
  // Another incarnation of a replica may register without any change of the partition.
  if (is_leader()) followers_.on_brokers(around_.brokers);
  following_.set_expendable(!contains(role.isr, self_) && !contains(role.elr, self_));
  if (is_new_epoch) maybe_mark_damaged(now.mono);
  if (!is_same) next_damage_report_ = {};  // what was refused may be granted now
  advance(now, outbox);
  if (!is_new_epoch) return;
  has_new_leader_ = true;
  for (const auto& [follower, ask] : std::exchange(early_attaches_, {}))
    on_replica(follower, ask, now, outbox);
}

void Partition::become_leader(Now now, ShardOutput& outbox) {
  following_.follow({}, own_epoch(), outbox);
  followers_ = Followers(self_, role_, now.mono);
  readers_.forget();
  // The group coordinator of this epoch would not know of offsets that the last one wanted stored.
  fail_parked({ErrorCode::kNotLeaderOrFollower, "the leader epoch has changed"}, outbox);
  uncommitted_.clear();
  if (!log_) return;
  epoch_start_ = log_->log_end();
  if (planted(Bug::kProducersForgotten)) log_->expire_producers(TimestampMs(INT64_MAX));
  // Of earlier leaders; how many bytes of them are committed nobody has counted.
  if (high_watermark_ < epoch_start_) uncommitted_.push_back({epoch_start_, log_->bytes()});
  maybe_start_epoch();
}

/// A cut that is under way writes the epochs as they were: they wait for it.
void Partition::maybe_start_epoch() {
  if (is_leader() && !fenced_ && !log_->damage() && !log_->truncating())
    log_->start_epoch(role_.leader_epoch);
}

void Partition::become_follower(ShardOutput& outbox) {
  followers_ = {};
  leader_log_start_ = Offset(0);  // as far as it is known
  uncommitted_.clear();
  fail_waiters(
      {ErrorCode::kNotLeaderOrFollower,
       fmt::format("node {} leads {}-{} now", role_.leader.value(), topic_, id_.partition.value())},
      outbox);
  // Who has no replica any more only tells the new leader that it has handed over. It names no
  // registration, so that it is not taken for the empty replica with which it may come back.
  const bool is_replica = contains(role_.replicas, self_);
  following_.follow({role_.leader, role_.leader_epoch, around_.leaders.contains(role_.leader)},
                    is_replica ? own_epoch() : kNoBrokerEpoch, outbox);
}

BrokerEpoch Partition::own_epoch() const {
  const auto self = around_.brokers.find(self_);
  return self == around_.brokers.end() ? kNoBrokerEpoch : self->second.epoch;
}

bool Partition::awaits_followers() const {
  // The leader after this one waits for this one alone, which has to pass on what it still gets.
  if (hand_over_ && hand_over_->next.leader == self_) return true;
  return is_leader() && log_ && !fenced_ && followers_.lack_records(log_->log_end());
}

}  // namespace millrace::broker
