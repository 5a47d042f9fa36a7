#pragma once

#include <memory>
#include <vector>

#include "broker/conditions/recent_keys.h"
#include "storage/segment/read_plan.h"

namespace millrace::broker {

/// A job for the I/O pool: read the keys of the offsets [from, end) of one segment.
struct KeyScan {
  /// Its limit lies above `end`, so that the batch after the range shows where the range ends.
  storage::ReadPlan read;
  Offset from;
  Offset end;
  /// No condition waits for the keys below this offset, so a batch there may be left out.
  Offset needed_from;
};

struct ScannedKeys {
  /// The offsets that `keys` covers. `from` may be lower than requested, because batches are read
  /// whole, or higher, up to `needed_from`. `end` is lower than requested if the range was too
  /// large for one job.
  Offset from;
  Offset end;
  std::vector<KeyAtOffset> keys;                  // sorted by offset
  std::uint64_t bytes = 0;                        // of the batches in the range
  std::shared_ptr<storage::SegmentIndex> loaded;  // as in storage::ReadResult
};

/// Waits for the disk. Errors: those of storage::read_now(), and kInvalidRecord for a batch that
/// was stored without millrace.conditions, and is malformed or beyond the limits of such a topic.
Result<ScannedKeys> scan_keys(storage::FileSystem& files, const KeyScan& scan,
                              storage::ReadMemory& memory);

}  // namespace millrace::broker
