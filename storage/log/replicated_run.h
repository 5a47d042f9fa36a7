#pragma once

#include <absl/container/inlined_vector.h>

#include <cstdint>

#include "base/bytes.h"
#include "base/ids.h"
#include "base/result.h"
#include "proto/kafka/records/batch_header.h"

/// A run is what a follower appends: consecutive whole record batches, as the leader stores them.
namespace millrace::storage {

/// Offsets in a segment are relative to its base: unsigned 32 bit in our files, signed in Kafka's.
inline constexpr std::int64_t kRelativeOffsetMax = INT32_MAX;
/// The largest distance between the end of a log and the last record of the next batch: a segment
/// starts where the previous one ends, and holds at least one batch.
inline constexpr std::int64_t kOffsetGapMax = kRelativeOffsetMax;

struct ReplicatedBatch {
  kafka::BatchHeader header;
  std::size_t position;  // in the run
};

using ReplicatedBatches = absl::InlinedVector<ReplicatedBatch, 2>;

/// Validates a run for a log that ends at `log_end` with a record of `last_epoch` (-1: no record).
/// Every byte must belong to a batch with a valid header and CRC, and offsets and leader epochs
/// must not decrease. Errors: those of Log::append_replicated.
Result<ReplicatedBatches> check_replicated_run(ByteView run, Offset log_end,
                                               LeaderEpoch last_epoch);

}  // namespace millrace::storage
