#pragma once

#include <cstdint>
#include <memory>

#include "base/ids.h"
#include "base/result.h"
#include "storage/producer_replay.h"
#include "storage/segment/read_plan.h"

/// A truncation has three steps: Log::plan_truncate on the loop, locate_truncation on any thread,
/// because it reads, and Log::truncate on the loop again.
namespace millrace::storage {

struct TruncationPlan {
  ReadPlan read;  // from the first offset to remove
  ProducerReplay producers;
};

/// Where a log is truncated, and its state at that point.
struct TruncationPoint {
  Offset requested_end;
  Offset end;              // the new log end, which is the end of a batch
  std::uint64_t position;  // in its segment
  Offset segment_base;
  std::shared_ptr<SegmentFiles> files;  // of that segment
  std::uint32_t generation;             // of the plan
  std::shared_ptr<SegmentIndex> index;  // of the segment, up to the point
  TimestampMs max_timestamp;            // of the segment, up to the point
  Offset max_timestamp_offset;
  ProducerState producers;
};

/// Waits for the disk. Errors: kCorruptMessage (a batch before the point is corrupt), kIo.
Result<TruncationPoint> locate_truncation(FileSystem& files, const TruncationPlan& plan);

}  // namespace millrace::storage
