#pragma once

#include "broker/coordination/log_records.h"
#include "broker/limits.h"
#include "broker/partition/messages.h"

/// Helpers that read a partition of an internal topic from its start to its end, in several
/// fetches.
namespace millrace::broker {

/// Returns a fetch request that continues reading the log at position `read`.
inline ShardFetchRequest fetch_after(const ReplyAddress& reply_to, const TopicPartitionId& id,
                                     LeaderEpoch epoch, const StoredEnd& read) {
  ShardFetchRequest ask;
  ask.reply_to = reply_to;
  ask.parts.push_back({0, id, epoch, read.epoch, read.end, kCoordinatorReadBytes});
  ask.max_bytes = kCoordinatorReadBytes;
  ask.first_batch_bytes_max = SIZE_MAX;
  return ask;
}

/// Returns whether the reader has to discard what it has read (the records below `read_end`) and
/// read the log from the start. That is necessary if the log has diverged or no longer contains
/// `read_end`, or if compaction has removed tombstones that the reader has not seen: the reader
/// would keep the deleted keys forever. The caller keeps `purged_end` between calls; this function
/// copies the log's value into it while the reader is at the log start.
inline bool must_read_from_start(const PartitionFetchResult& part, Offset read_end,
                                 Offset& purged_end) {
  if (read_end <= part.log_start) purged_end = part.compaction.purged_end;
  const bool is_outside = part.error && part.error->code == ErrorCode::kOffsetOutOfRange;
  return part.diverging || is_outside ||
         part.compaction.has_lost_deletions_for(read_end, purged_end);
}

}  // namespace millrace::broker
