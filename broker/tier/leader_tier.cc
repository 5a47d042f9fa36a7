#include "broker/tier/leader_tier.h"

#include "broker/tier/tier_restart.h"
#include "storage/tier/tier_retention.h"

namespace millrace::broker {

void LeaderTier::advance(bool can_use_store) {
  if (replica_.log->config().tier.is_enabled) last_enabled_ = context_.now();
  const std::optional<controller::TierState>& state = replica_.tier.state;
  if (!state || state->end >= replica_.log->log_start()) {
    repair_.reset();
  } else if (can_use_store && !repair_) {
    repair_ = std::make_unique<TierRepair>(context_, replica_);
  }
  repaired_ = repair_ ? repair_->advance() : std::nullopt;
  if (!state) return uploader_.reset();
  maybe_restore_markers(context_, partition_);
  if (!uploader_) uploader_.emplace(context_, replica_);
  maybe_summarize();
  uploader_->advance();
  tail_.advance();
}

void LeaderTier::maybe_summarize() {
  ReplicaTier& tier = replica_.tier;
  if (summarized_version_ == tier.state->version) return;
  if (tier.state->is_empty()) {
    tier.summaries.clear();
    tier.epochs = {};
    uploader_->merge().on_entries({});
  } else {
    const auto manifest = context_.cache.index(replica_.id, manifest_entry(*tier.state));
    const auto entries = context_.reader.live_entries(replica_.id, *tier.state);
    if (!manifest || !entries) return;
    tier.summaries = storage::coarse_summaries(*entries);
    uploader_->merge().on_entries(*entries);
    tier.epochs = (*manifest)->end_state.epochs;
    tier.copied_at = (*manifest)->end_state.copied_at;
    tier.copied_reason_end = (*manifest)->end_state.compaction.reason_end;
  }
  summarized_version_ = tier.state->version;
  partition_.leader()->apply_retention();  // the summaries at the start may be finer now
}

bool LeaderTier::has_due_upload() const {
  return uploader_ && (uploader_->is_due() || tail_.is_due());
}

void LeaderTier::start_upload() {
  tail_.is_due() ? tail_.upload_next() : uploader_->upload_next();
}

/// The summaries of the committed state give the same sum, so one commit is usually enough.
std::uint64_t LeaderTier::record_bytes_from(Offset start) const {
  const std::uint64_t added = uploader_->uncommitted_bytes();
  if (summarized_version_ != replica_.tier.state->version)
    return replica_.tier.state->record_bytes + added;
  std::uint64_t bytes = added;
  for (const storage::SegmentSummary& each : replica_.tier.summaries)
    bytes += each.end_offset > start ? each.bytes : 0;
  return bytes;
}

/// Without a tier, a replica's log start is what clients see. So no replica may have deleted too
/// little, or lack uploaded records.
bool LeaderTier::is_tier_unneeded() const {
  const controller::TierState& state = *replica_.tier.state;
  // A follower applies local retention until it has the new settings, and reports that later.
  constexpr Duration kFollowerDelayMax = std::chrono::seconds(30);
  if (!state.is_empty() && context_.now() - last_enabled_ < kFollowerDelayMax) return false;
  const auto fits = [&](Offset start) {
    return state.is_empty() ? start >= state.start : start == state.start;
  };
  return fits(replica_.log->durable_log_start()) && fits(replica_.log->log_start()) &&
         std::ranges::all_of(
             partition_.leader()->replication().followers().sessions(), [&](const auto& each) {
               return each.second.is_attached() && fits(each.second.log_start(kNoOffset));
             });
}

std::optional<controller::TierState> LeaderTier::wanted_state() const {
  const storage::Log& log = *replica_.log;
  const std::optional<controller::TierState>& current = replica_.tier.state;
  if (!log.config().tier.is_enabled && (!current || is_tier_unneeded())) return std::nullopt;
  controller::TierState next;
  if (current) next = repaired_.value_or(uploader_->uncommitted().value_or(*current));
  next.start =
      std::max({next.start, replica_.log_start(), partition_.leader()->requested_log_start()});
  if (next.start >= next.end) next = {.start = next.start, .end = next.start};
  const Offset markers_from = log.producers().markers().skip_backward(next.start);
  next.lowest_fetch_offset =
      markers_from <= replica_.log_start() ? replica_.lowest_fetch_offset() : markers_from;
  const storage::TierConfig& config = log.config().tier;
  next.is_trimmed =
      !next.is_empty() && ((current && current->is_trimmed) || config.has_local_retention() ||
                           (replica_.has_remote_records() && !config.needs_local_records));
  if (!context_.has_shared_tiers()) {
    next.youngest_time = kNoTimestamp;
  } else if (current) {
    next.record_bytes = next.is_empty() ? 0 : record_bytes_from(next.start);
    next.tail = tail_.tail_of(next);
  }
  next.version = current ? current->version : kNoOffset;
  return next;
}

std::optional<controller::TierCommit> LeaderTier::wanted_commit() const {
  const std::optional<controller::TierState>& current = replica_.tier.state;
  std::optional<controller::TierState> next = wanted_state();
  if (next == current) return std::nullopt;
  return controller::TierCommit{
      {replica_.id, std::move(next)},
      epoch_,
      current ? current->version : kNoOffset,
      uploader_ ? std::min(uploader_->oldest_round(), tail_.oldest_round()) : 0};
}

}  // namespace millrace::broker
