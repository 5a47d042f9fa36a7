#include "storage/log/log.h"

/// The part of Log that appends the leader's batches on a follower.
namespace millrace::storage {

Result<Offset> Log::append_replicated(const SharedBytes& run, TimestampMs now) {
  RETURN_IF_ERROR(check_writable());
  // Not the latest epoch in the cache: a leader may have started an epoch and lost leadership
  // before its first record.
  const LeaderEpoch last_epoch = state_.epochs.epoch_at(log_end() - 1);
  ASSIGN_OR_RETURN(const auto checked, check_replicated_run(run.view(), log_end(), last_epoch));
  record_leader_epochs(checked);
  for (std::span<const ReplicatedBatch> left = checked; !left.empty();) {
    if (is_full_for(left.front().header, now)) roll();
    left = left.subspan(append_to_active(run, left, now));
  }
  maybe_checkpoint();
  return log_end();
}

/// Runs before the batches are appended: a checkpoint in between must not move the recovery point
/// past the start of an epoch that only the batches record.
void Log::record_leader_epochs(std::span<const ReplicatedBatch> batches) {
  const LeaderEpochCache before = state_.epochs;
  for (const ReplicatedBatch& batch : batches)
    state_.epochs.assign(batch.header.leader_epoch, batch.header.base_offset);
  if (state_.epochs.entries() != before.entries()) write_epochs();
}

/// Appends the first batch, and all following ones that fit, in one operation. Returns their
/// number.
std::size_t Log::append_to_active(const SharedBytes& run, std::span<const ReplicatedBatch> batches,
                                  TimestampMs now) {
  AppendOp op = begin_append(now);
  std::size_t taken = 0;
  std::size_t bytes = 0;
  for (const ReplicatedBatch& batch : batches) {
    const kafka::BatchHeader& header = batch.header;
    if (taken > 0 && is_full_for(header, now)) break;
    const ByteView whole = run.view().subspan(batch.position, header.total_bytes());
    enter(op, header, whole.first(kafka::kBatchHeaderBytes), whole, now);
    bytes += header.total_bytes();
    ++taken;
  }
  op.bytes = BytesChain(run.slice(batches.front().position, bytes));
  ops_.push_back(std::move(op));
  return taken;
}

}  // namespace millrace::storage
