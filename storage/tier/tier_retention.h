#pragma once

#include "storage/log/log.h"
#include "storage/log/retention.h"
#include "storage/tier/tier_index.h"

namespace millrace::storage {

/// Merges the entries into about twenty summaries. Those of the oldest entries are the finest,
/// because retention deletes there next.
std::vector<SegmentSummary> coarse_summaries(std::span<const TierEntry> entries);

/// Appends the local records in [from, limit). The size of a part of a segment is estimated from
/// its offsets.
void add_local_summaries(const Log& log, Offset from, Offset limit,
                         std::vector<SegmentSummary>& summaries);
/// The sum of those sizes.
std::uint64_t estimated_bytes(const Log& log, Offset from, Offset limit);

/// Deletes the segments below `uploaded_end` that exceed local.retention.ms or
/// local.retention.bytes, and rolls the active segment at those limits.
void apply_local_retention(Log& log, Offset uploaded_end, TimestampMs now);

}  // namespace millrace::storage
