#include "broker/partition/replica_scrub.h"

#include <utility>

#include "broker/limits.h"
#include "broker/partition/partition_context.h"
#include "broker/planted.h"

namespace millrace::broker {

namespace {

/// The progress is saved after this many bytes, so a restart repeats at most this much.
constexpr std::uint64_t kScrubNoteBytes = 64 << 20;

}  // namespace

void ReplicaScrub::begin(storage::Log& log, TimestampMs now) {
  log.note_scrub({log.scrub_progress().completed, now, Offset(0)});
  pass_.reset();
  is_planned_ = false;
}

std::optional<storage::ScrubPlan> ReplicaScrub::plan(storage::Log& log, Now now) {
  if (log.scrub_progress().begun == kNoTimestamp) begin(log, now.wall);
  if (!pass_) {
    const bool skips_active = planted(Bug::kActiveSegmentUnscrubbed);
    pass_.emplace(log.scrub_progress().next,
                  skips_active ? log.segments().active().files->base_offset : log.written_end());
  }
  if (!pass_->is_done(log)) {
    is_planned_ = true;
    return pass_->plan(log);
  }
  pass_.reset();
  log.note_scrub({.completed = log.scrub_progress().begun});
  if (is_urgent()) verified_at_ = now.mono;
  return std::nullopt;
}

std::optional<Error> ReplicaScrub::on_step(storage::Log& log, const storage::ScrubPlan& plan,
                                           Result<storage::ScrubStep> step) {
  if (!std::exchange(is_planned_, false) || storage::ScrubPass::is_outdated(log, plan))
    return std::nullopt;
  if (!step) {
    if (!is_read_failure(step.error()) && step.error().code != ErrorCode::kNotFound)
      return std::nullopt;  // such as a lack of descriptors: the step is tried again
    requested_in_ = kNoLeaderEpoch;
    return std::move(step).error();
  }
  unsaved_bytes_ += step->bytes;
  pass_->on_step(plan, std::move(*step));
  if (unsaved_bytes_ >= kScrubNoteBytes) {
    unsaved_bytes_ = 0;
    storage::ScrubProgress progress = log.scrub_progress();
    progress.next = pass_->next();
    log.note_scrub(progress);
  }
  return std::nullopt;
}

bool ReplicaScrub::verify(storage::Log& log, LeaderEpoch epoch, Now now) {
  if (planted(Bug::kLeaderNotScrubbed)) return true;
  if (requested_in_ == epoch && !verified_at_) return false;
  if (requested_in_ == epoch && now.mono - *verified_at_ < kScrubResponseAgeMax) return true;
  requested_in_ = epoch;
  verified_at_.reset();
  begin(log, now.wall);
  return false;
}

}  // namespace millrace::broker
