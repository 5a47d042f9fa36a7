#include <fmt/format.h>

#include <algorithm>

#include "broker/limits.h"
#include "broker/partition/partition.h"
#include "broker/planted.h"
#include "controller/metadata/leadership.h"

/// How a replica gets back records that it has and cannot read: the controller lets another one
/// lead, and takes this one out of the ISR in a new leader epoch as soon as enough others are in
/// sync. Then it drops them, and copies them from the leader. A leader that is the only other
/// member reads its own log whole before.
namespace millrace::broker {

void Partition::on_scrubbed(const storage::ScrubPlan& plan, Result<storage::ScrubStep> step,
                            ShardOutput& outbox) {
  if (is_offline()) return;
  if (auto damage = scrub_.on_step(*log_, plan, std::move(step)))
    outbox.unreadable.push_back({id_, plan.read.from, std::move(*damage)});
}

ScrubStats Partition::scrub_stats() const {
  if (!log_) return {};
  ScrubStats stats;
  stats.completed = log_->scrub_progress().completed;
  if (const auto& damage = log_->damage()) {
    stats.damage =
        damage->what.starts_with(damage->file)
            ? damage->what
            : fmt::format("{} at byte {}: {}", damage->file, damage->position, damage->what);
    stats.waits_for_repair = role_.leader == kNoNode || contains(role_.isr, self_);
  } else if (unreadable_) {
    stats.damage = unreadable_->why;
    stats.waits_for_repair = contains(role_.isr, self_) && !can_leave_isr();
  }
  return stats;
}

void Partition::on_unreadable(Offset offset, const Error& why) {
  if (!log_ || log_->damage()) return;
  has_new_damage_ = has_new_damage_ || !unreadable_;
  if (unreadable_ && offset >= unreadable_->offset) return;
  unreadable_ = {offset, why.message};
  // After a restart the scrubber finds it again.
  storage::ScrubProgress progress = log_->scrub_progress();
  if (progress.begun == kNoTimestamp) progress = {progress.completed, progress.completed, offset};
  progress.next = std::min(progress.next, offset);
  log_->note_scrub(progress);
}

bool Partition::can_leave_isr() const {
  return std::cmp_greater(role_.isr.size(),
                          std::max(controller::kRepairCopiesMin, role_.min_insync_replicas));
}

bool Partition::can_be_relieved() const {
  return contains(role_.isr, self_) && (is_leader() ? role_.isr.size() > 1 : can_leave_isr());
}

/// Whether this replica could drop its damage, were its leader known to have none.
bool Partition::needs_scrubbed_leader() const {
  if (!unreadable_ || is_leader()) return false;
  if (!contains(role_.isr, self_)) return following_.is_cut_blocked();
  return !can_leave_isr() && std::cmp_greater(role_.isr.size(), role_.min_insync_replicas);
}

bool Partition::has_scrubbed_leader(MonotonicTime now) const {
  return scrubbed_leader_.node == role_.leader && scrubbed_leader_.epoch == role_.leader_epoch &&
         now - scrubbed_leader_.at < kScrubResponseAgeMax;
}

void Partition::maybe_ask_for_scrub(MonotonicTime now, ShardOutput& outbox) const {
  if (!needs_scrubbed_leader() || !around_.knows_scrub_asks || !following_.is_connected() ||
      has_scrubbed_leader(now))
    return;
  outbox.replica_messages.emplace_back(role_.leader,
                                       ScrubRequest{id_, role_.leader_epoch, SessionNumber(0)});
}

void Partition::on_replica(NodeId from, const ScrubRequest& ask, Now now, ShardOutput& outbox) {
  if (!check_leader(ask.leader_epoch) || !contains(role_.replicas, from) || !can_be_scrubbed())
    return;
  if (scrub_.verify(*log_, role_.leader_epoch, now))
    outbox.replica_messages.emplace_back(from, ScrubResponse{id_, role_.leader_epoch, ask.session});
}

void Partition::on_replica(NodeId from, const ScrubResponse& answer, Now now,
                           ShardOutput& /*outbox*/) {
  if (planted(Bug::kScrubAnswerIgnored)) return;
  scrubbed_leader_ = {from, answer.leader_epoch, now.mono};
  next_damage_report_ = {};
}

std::optional<DamagedReplica> Partition::take_damaged(MonotonicTime now) {
  if (unreadable_ && unreadable_->offset < log_->log_start()) unreadable_.reset();  // deleted
  if (!unreadable_ || now < next_damage_report_) return std::nullopt;
  const bool is_scrubbed =
      contains(role_.isr, self_) && needs_scrubbed_leader() && has_scrubbed_leader(now);
  if (!is_scrubbed && !can_be_relieved()) return std::nullopt;
  next_damage_report_ = now + kDamageReportInterval;
  return DamagedReplica{topic_, id_, unreadable_->why,
                        is_scrubbed ? role_.leader_epoch : kNoLeaderEpoch};
}

/// Only before this replica has attached to its leader in this epoch: one that knows its end from
/// before would take it back into the ISR while it drops records.
void Partition::maybe_mark_damaged(MonotonicTime now) {
  if (!unreadable_ || !log_ || fenced_ || is_leader() || contains(role_.isr, self_) ||
      contains(role_.elr, self_))
    return;
  const bool was_relieved = scrubbed_leader_.node == role_.leader &&
                            scrubbed_leader_.epoch.value() + 1 == role_.leader_epoch.value();
  const bool is_leader_scrubbed = was_relieved || has_scrubbed_leader(now);
  // It has left the ISR for another reason, and may have the only good copy of a record.
  if (std::cmp_less(role_.isr.size(), controller::kRepairCopiesMin) && !is_leader_scrubbed) return;
  const bool is_there = unreadable_->offset >= log_->log_start() &&
                        unreadable_->offset < log_->log_end() && !log_->damage() &&
                        !log_->truncating();
  if (is_there) log_->mark_damaged(unreadable_->offset, unreadable_->why);
  unreadable_.reset();
}

}  // namespace millrace::broker
