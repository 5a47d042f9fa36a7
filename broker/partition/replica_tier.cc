#include "broker/partition/replica_tier.h"

#include "broker/planted.h"
#include "storage/tier/tier_retention.h"

namespace millrace::broker {

bool ReplicaTier::contradicts(const storage::Log& log) const {
  if (!state) return false;
  if (log.log_end() < state->end) return !planted(Bug::kDivergedLeaderKept);
  if (state->is_empty() || log.log_start() >= state->end) return false;
  const LeaderEpoch epoch = log.epochs().epoch_at(state->end - 1);
  return epoch != kNoLeaderEpoch &&
         epoch != state->last_epoch;  // the file of epochs may have been lost
}

bool ReplicaTier::has_producers_for(const storage::Log& log) const {
  return state && state->start < log.log_start() && log.log_start() <= state->end &&
         log.lacks_producers() && !log.config().tier.needs_local_records;
}

bool ReplicaTier::has_decided_transaction_of(const storage::Log& log) const {
  // A mirror copies the marker again.
  if (!state || state->is_empty() || log.config().is_mirrored()) return false;
  const auto& open = log.producers().open_transactions();
  // An earlier leader may not have known a transaction that began below the log start.
  const auto first = open.lower_bound({state->start, kNoProducerId});
  return first != open.end() && first->first < state->end;
}

std::vector<storage::SegmentSummary> ReplicaTier::summaries_with(const storage::Log& log) const {
  if (!state) return {};
  std::vector<storage::SegmentSummary> all;
  // The bucket still has records that compaction has removed.
  if (!log.config().compacts || state->start < log.log_start()) all = summaries;
  // The manifest cannot be read yet, perhaps during an outage of the bucket.
  if (summaries.empty() && state->start < log.log_start() && state->youngest_time != kNoTimestamp)
    all = {{state->record_bytes, state->end, state->youngest_time}};
  std::erase_if(all, [&](const auto& each) { return each.end_offset <= state->start; });
  const Offset end = all.empty() ? state->start : all.back().end_offset;
  if (end < log.log_start()) return {};
  storage::add_local_summaries(log, end, log.log_end(), all);
  return all;
}

Offset ReplicaTier::compaction_limit(const storage::Log& log) const {
  if (!state) return Offset(INT64_MAX);
  // A removed tombstone would uncover the values that only the bucket has.
  if (is_copying_all || state->start < log.log_start()) return Offset(0);
  return log.config().tier.uploads() ? state->end : Offset(INT64_MAX);
}

}  // namespace millrace::broker
