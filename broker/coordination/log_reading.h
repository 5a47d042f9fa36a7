#pragma once

#include "broker/coordination/log_records.h"
#include "broker/limits.h"
#include "broker/partition/messages.h"

/// How a partition of an internal topic is read from its start to its end, piece by piece.
namespace millrace::broker {

/// The fetch for what follows `read`.
inline ShardFetchRequest fetch_after(const ReplyAddress& reply_to, const TopicPartitionId& id,
                                     LeaderEpoch epoch, const StoredEnd& read) {
  ShardFetchRequest ask;
  ask.reply_to = reply_to;
  ask.parts.push_back({0, id, epoch, read.epoch, read.end, kCoordinatorReadBytes});
  ask.max_bytes = kCoordinatorReadBytes;
  ask.first_batch_bytes_max = SIZE_MAX;
  return ask;
}

/// Whether what was read below `read_end` has to be dropped: the log is another one, or compaction
/// has removed deletions that the reader has not seen, whose keys would stay for ever.
/// `purged_end` is the log's when the reader was at its start, and is set here.
inline bool must_read_from_start(const PartitionFetchResult& part, Offset read_end,
                                 Offset& purged_end) {
  if (read_end <= part.log_start) purged_end = part.compaction.purged_end;
  const bool is_outside = part.error && part.error->code == ErrorCode::kOffsetOutOfRange;
  return part.diverging || is_outside ||
         part.compaction.has_lost_deletions_for(read_end, purged_end);
}

}  // namespace millrace::broker
