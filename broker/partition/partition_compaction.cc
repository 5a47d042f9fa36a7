#include <algorithm>

#include "broker/limits.h"
#include "broker/partition/partition.h"

/// A partition as its compaction sees it. Every replica compacts its own log.
namespace millrace::broker {

storage::Compactable Partition::find_compactable(Now now) const {
  if (!log_ || fenced_ || now.mono < next_compaction_) return {};
  const auto found = log_->compactable(now.wall, high_watermark_);
  const bool lacks_space =
      log_->refusal() || (compaction_error_ && compaction_error_->code == ErrorCode::kNoSpace);
  const bool is_due = found.is_due(log_->config()) || (lacks_space && found.dirty_ratio > 0);
  return is_due ? found : storage::Compactable{};
}

bool Partition::save_for_compaction(Now now) {
  return log_ && !fenced_ && now.mono >= next_compaction_ &&
         log_->save_for_compaction(now.wall, high_watermark_);
}

/// Deletions that a follower has yet to fetch stay: without them it would have to begin anew.
std::unique_ptr<storage::Compaction> Partition::begin_compaction(const storage::Compactable& what,
                                                                 std::size_t key_map_bytes,
                                                                 TimestampMs now) {
  Offset purge_limit = log_->log_end();
  for (const auto& [node, session] : followers_.sessions())
    if (session.is_attached()) purge_limit = std::min(purge_limit, session.next());
  return std::make_unique<storage::Compaction>(log_->plan_compaction(what, purge_limit, now),
                                               key_map_bytes);
}

bool Partition::replace_segments(const storage::Replacement& replacement) {
  return log_ && !fenced_ && log_->replace(replacement);
}

bool Partition::is_compacting(const storage::Compaction& pass) const {
  return log_ && !fenced_ && log_->is_compacting(pass.number());
}

void Partition::end_compaction(const storage::Compaction& pass, const Error* error, bool is_whole,
                               Now now) {
  if (!log_ || fenced_) return;
  log_->end_compaction(pass.number(), is_whole ? pass.end() : kNoOffset, now.wall);
  if (error != nullptr) {
    compaction_error_ = *error;
    if (pass.unreadable()) on_unreadable(std::max(*pass.unreadable(), log_->log_start()), *error);
    if (error->code == ErrorCode::kNoSpace) {
      next_compaction_ = now.mono + kCompactionSpaceRetry;
      return;
    }
    // All that lies before a damaged batch is read each time.
    next_compaction_ = now.mono + kCompactionRetry * (1U << std::min(failed_compactions_, 6U));
    ++failed_compactions_;
  } else if (is_whole) {
    compaction_error_.reset();
    failed_compactions_ = 0;
  }
}

std::optional<CompactionStats> Partition::compaction_stats() const {
  if (!log_ || !log_->config().compacts) return std::nullopt;
  const Offset end = std::max(log_->compaction().compacted_end(), log_->log_start());
  return CompactionStats{end, log_->dirty_ratio(high_watermark_),
                         compaction_error_ ? compaction_error_->message : ""};
}

}  // namespace millrace::broker
