#pragma once

#include <optional>
#include <span>
#include <vector>

#include "proto/kafka/records/batch_run.h"
#include "storage/read_memory.h"

/// Turns the record batches of a Fetch response into batches for the log of a mirrored partition.
namespace millrace::broker {

struct SourceBatches {
  std::vector<kafka::BatchView> valid;  // in ascending order of offsets
  std::optional<Error> error;           // why the batch after them cannot be copied
};
/// Checks the structure and the CRC of each batch, and drops a partial last one. The result points
/// into `records`. `is_first`: these are the first records in their response, so they have to begin
/// with a whole batch.
SourceBatches check_source_batches(ByteView records, Offset high_watermark, bool is_first);

/// Returns whether `source` can be the batch of which `copy` is a copy. Compaction on either side
/// may have removed records from it. Requires: the offsets of the two overlap.
bool is_same_batch(const kafka::BatchHeader& copy, const kafka::BatchHeader& source);

/// Returns `batches` as one run that has every offset in [from, end) and the leader epoch `epoch`.
/// Empty batches fill the gaps. Requires: from < end, and all `batches` lie in that range. Errors:
/// kUnsupported if more than kOffsetsInGapMax offsets are missing.
Result<SharedBytes> build_copies(std::span<const kafka::BatchView> batches, Offset from, Offset end,
                                 LeaderEpoch epoch, storage::ReadMemory& memory);

}  // namespace millrace::broker
