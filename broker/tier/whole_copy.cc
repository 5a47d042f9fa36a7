#include "broker/tier/whole_copy.h"

#include <fmt/format.h>

#include "broker/planted.h"

namespace millrace::broker {

Offset WholeCopy::next_offset() const {
  return progress_->index.entries.empty() ? replica_.tier.state->start
                                          : progress_->index.entries.back().end;
}

Offset WholeCopy::wanted_end() const {
  return std::max({replica_.tier.state->end, marks().reason_end, marks().purged_end});
}

storage::TierIndex WholeCopy::new_index() const {
  return {{}, {.copied_at = context_.shard.now.wall, .compaction = marks()}};
}

bool WholeCopy::is_required() const {
  return is_possible() && wanted_end() > replica_.tier.state->end &&
         !planted(Bug::kCompactedBeyondTier);
}

bool WholeCopy::is_worthwhile() const {
  constexpr std::int64_t kCopyAgeMsMax = 7 * 86'400'000LL;
  const ReplicaTier& tier = replica_.tier;
  if (was_too_slow_ || !is_possible() || tier.state->is_empty() || tier.summaries.empty() ||
      marks().reason_end <= tier.copied_reason_end)
    return false;
  std::uint64_t uploaded_bytes = 0;
  for (const storage::SegmentSummary& each : tier.summaries) uploaded_bytes += each.bytes;
  return uploaded_bytes > 2 * replica_.log->segments().bytes() ||
         context_.shard.now.wall - tier.copied_at > kCopyAgeMsMax;
}

void WholeCopy::maybe_begin() {
  if ((!is_required() && !is_worthwhile()) || !context_.can_use_store()) return;
  const bool is_large = replica_.log->segments().bytes() > context_.shard.config.tier->object_bytes;
  if (is_large && !context_.copy_turn.expired()) return;
  progress_ = Progress{new_index(), context_.store(), context_.backup_status().round};
  if (is_large) context_.copy_turn = progress_->turn.alive;
}

void WholeCopy::advance() {
  if (!progress_) {
    maybe_begin();
  } else if (progress_->round < context_.backup_status().floor) {
    context_.io.report(
        "a compacted log was not uploaded within the time between two sweeps; raise "
        "remote.log.manager.copy.max.bytes.per.second, or a short millrace.backup.keep.ms",
        {ErrorCode::kTimedOut,
         fmt::format("{}-{} has {} bytes", replica_.topic, replica_.id.partition.value(),
                     replica_.log->segments().bytes())});
    was_too_slow_ = true;
    progress_.reset();
  } else if (!is_possible() || progress_->store != context_.store() ||
             progress_->index.end_state.compaction != marks() ||
             next_offset() < replica_.tier.state->start ||
             wanted_end() <= replica_.tier.state->start) {
    progress_.reset();
  }
  replica_.tier.is_copying_all = is_running();
}

void WholeCopy::on_committed() {
  replica_.tier.copied_reason_end = progress_->index.end_state.compaction.reason_end;
  progress_.reset();
}

}  // namespace millrace::broker
