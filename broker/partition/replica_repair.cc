#include "broker/partition/replica_repair.h"

#include <fmt/format.h>

#include <algorithm>

#include "broker/limits.h"
#include "broker/planted.h"
#include "controller/metadata/leadership.h"

namespace millrace::broker {

// --- Scrubbing ---

void ReplicaRepair::on_scrubbed(const storage::ScrubPlan& plan, Result<storage::ScrubStep> step) {
  if (replica_.is_offline()) return;
  if (auto error = scrub_.on_step(*replica_.log, plan, std::move(step)))
    context_.read_failures.push_back({replica_.id, plan.read.from, std::move(*error)});
}

bool ReplicaRepair::has_scrubbed_leader() const {
  return scrubbed_leader_.node == replica_.leadership.leader &&
         scrubbed_leader_.epoch == replica_.leadership.leader_epoch &&
         context_.now.mono - scrubbed_leader_.at < kScrubResponseAgeMax;
}

void ReplicaRepair::maybe_request_scrub(const FollowerRole& follower) const {
  if (!corruption_ || !context_.supports_scrub_requests || !follower.leader().is_connected) return;
  const bool depends_on_scrub =
      replica_.is_in_isr() ? can_leave_isr_only_after_scrub() : follower.is_truncation_blocked();
  if (!depends_on_scrub || has_scrubbed_leader()) return;
  context_.send_to_node(
      replica_.leadership.leader,
      ScrubRequest{replica_.id, replica_.leadership.leader_epoch, SessionNumber(0)});
}

void ReplicaRepair::on_scrub_request(NodeId from, const ScrubRequest& request) {
  const LeaderAndIsr& leadership = replica_.leadership;
  if (!replica_.check_leader(request.leader_epoch) || !contains(leadership.replicas, from) ||
      !can_be_scrubbed())
    return;
  if (scrub_.verify(*replica_.log, leadership.leader_epoch, context_.now))
    context_.send_to_node(from,
                          ScrubResponse{replica_.id, leadership.leader_epoch, request.session});
}

void ReplicaRepair::on_scrub_response(NodeId from, const ScrubResponse& response) {
  if (planted(Bug::kScrubAnswerIgnored)) return;
  scrubbed_leader_ = {from, response.leader_epoch, context_.now.mono};
  next_report_ = {};
}

// --- Repair ---

void ReplicaRepair::on_read_failure(Offset offset, const Error& error) {
  if (!replica_.log || replica_.log->corruption()) return;
  if (!corruption_) ++context_.output.damage_found;
  if (corruption_ && offset >= corruption_->offset) return;
  corruption_ = {offset, error.message};
  // Rewind the scrubber, so that it finds the corruption again after a restart.
  storage::ScrubProgress progress = replica_.log->scrub_progress();
  if (progress.begun == kNoTimestamp) progress = {progress.completed, progress.completed, offset};
  progress.next = std::min(progress.next, offset);
  replica_.log->note_scrub(progress);
}

bool ReplicaRepair::can_leave_isr() const {
  return std::cmp_greater(
      replica_.leadership.isr.size(),
      std::max(controller::kRepairCopiesMin, replica_.leadership.min_insync_replicas));
}

bool ReplicaRepair::can_leave_isr_only_after_scrub() const {
  return !replica_.is_leader() && replica_.is_in_isr() && !can_leave_isr() &&
         std::cmp_greater(replica_.leadership.isr.size(), replica_.leadership.min_insync_replicas);
}

bool ReplicaRepair::can_be_replaced() const {
  return replica_.is_in_isr() &&
         (replica_.is_leader() ? replica_.leadership.isr.size() > 1 : can_leave_isr());
}

void ReplicaRepair::maybe_report() {
  if (corruption_ && corruption_->offset < replica_.log->log_start())
    corruption_.reset();  // deleted
  if (!corruption_ || context_.now.mono < next_report_) return;
  const bool is_leader_scrubbed = can_leave_isr_only_after_scrub() && has_scrubbed_leader();
  if (!is_leader_scrubbed && !can_be_replaced()) return;
  next_report_ = context_.now.mono + kCorruptionReportInterval;
  context_.corrupt_replicas.push_back(
      {replica_.topic, replica_.id, corruption_->reason,
       is_leader_scrubbed ? replica_.leadership.leader_epoch : kNoLeaderEpoch});
}

void ReplicaRepair::maybe_mark_corrupt() {
  if (!corruption_ || !replica_.has_usable_log() || replica_.is_leader() || replica_.is_electable())
    return;
  const LeaderAndIsr& leadership = replica_.leadership;
  const bool left_isr_after_scrub =
      scrubbed_leader_.node == leadership.leader &&
      scrubbed_leader_.epoch.value() + 1 == leadership.leader_epoch.value();
  const bool is_leader_scrubbed = left_isr_after_scrub || has_scrubbed_leader();
  // If the replica has left the ISR for another reason, it may have the only good copy of a record.
  if (std::cmp_less(leadership.isr.size(), controller::kRepairCopiesMin) && !is_leader_scrubbed)
    return;
  storage::Log& log = *replica_.log;
  const bool is_in_log =
      corruption_->offset >= log.log_start() && corruption_->offset < log.log_end();
  if (is_in_log && !log.corruption() && !log.truncating())
    log.mark_corrupt(corruption_->offset, corruption_->reason);
  corruption_.reset();
}

ScrubStats ReplicaRepair::stats() const {
  if (!replica_.log) return {};
  ScrubStats stats;
  stats.completed = replica_.log->scrub_progress().completed;
  if (const auto& damage = replica_.log->corruption()) {
    stats.damage =
        damage->what.starts_with(damage->file)
            ? damage->what
            : fmt::format("{} at byte {}: {}", damage->file, damage->position, damage->what);
    stats.waits_for_repair = replica_.leadership.leader == kNoNode || replica_.is_in_isr();
  } else if (corruption_) {
    stats.damage = corruption_->reason;
    stats.waits_for_repair = replica_.is_in_isr() && !can_leave_isr();
  }
  return stats;
}

}  // namespace millrace::broker
