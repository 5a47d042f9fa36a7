#include "broker/partition/compaction_schedule.h"

#include <algorithm>

#include "broker/limits.h"

namespace millrace::broker {

Offset CompactionSchedule::limit() const {
  return std::min(replica_.high_watermark, std::max(replica_.log->log_start(),
                                                    replica_.tier.compaction_limit(*replica_.log)));
}

storage::Compactable CompactionSchedule::find_due(Now now) const {
  if (!replica_.has_usable_log() || now.mono < next_pass_) return {};
  const storage::Log& log = *replica_.log;
  const auto found = log.compactor().compactable(now.wall, limit());
  const bool lacks_space =
      log.refusal() || (last_error_ && last_error_->code == ErrorCode::kNoSpace);
  const bool is_due = found.is_due(log.config()) || (lacks_space && found.dirty_ratio > 0);
  return is_due ? found : storage::Compactable{};
}

bool CompactionSchedule::save_segments(Now now) {
  return replica_.has_usable_log() && now.mono >= next_pass_ &&
         replica_.log->compactor().save_due_segments(now.wall, limit());
}

void CompactionSchedule::on_pass_ended(const storage::Compaction& pass, const Error* error,
                                       bool is_complete, Now now) {
  if (!replica_.has_usable_log()) return;
  replica_.log->end_compaction(pass.number(), is_complete ? pass.end() : kNoOffset, now.wall);
  if (error != nullptr) {
    last_error_ = *error;
    if (pass.unreadable())
      repair_.on_read_failure(std::max(*pass.unreadable(), replica_.log->log_start()), *error);
    if (error->code == ErrorCode::kNoSpace) {
      next_pass_ = now.mono + kCompactionSpaceRetry;
      return;
    }
    // The delay grows, because each attempt reads everything before the corrupt batch again.
    next_pass_ = now.mono + retry_backoff_.next();
  } else if (is_complete) {
    last_error_.reset();
    retry_backoff_.reset();
  }
}

void CompactionSchedule::on_truncated() {
  last_error_.reset();
  retry_backoff_.reset();
  next_pass_ = {};
}

std::optional<CompactionStats> CompactionSchedule::stats() const {
  if (!replica_.log || !replica_.log->config().compacts) return std::nullopt;
  const storage::Log& log = *replica_.log;
  const Offset end = std::max(log.compactor().state().compacted_end(), log.log_start());
  const char* const obstacle =
      replica_.has_remote_records()
          ? "only the bucket has the oldest records; set cleanup.policy=delete"
          : "";
  return CompactionStats{end, log.compactor().dirty_ratio(replica_.high_watermark),
                         last_error_ ? last_error_->message : obstacle};
}

}  // namespace millrace::broker
