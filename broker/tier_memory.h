#pragma once

#include <algorithm>
#include <memory>

#include "base/memory_budget.h"
#include "base/shared_rate.h"

namespace millrace::broker {

/// The parts of millrace.tier.memory.bytes. The shards of a node have copies, which share the
/// budgets and the rate limits.
struct TierMemory {
  explicit TierMemory(std::uint64_t bytes)
      : uploads(std::make_shared<MemoryBudget>(bytes / 2)),
        blocks(std::make_shared<MemoryBudget>(bytes / 16 * 7)),
        indexes(std::make_shared<MemoryBudget>(bytes / 16)),
        object_bytes(std::min<std::uint64_t>(32 << 20, bytes / 8)),
        shared_object_bytes(object_bytes),
        checked_objects_max(bytes / 256) {}

  /// A partition with at most so many new bytes uploads them in a shared object.
  [[nodiscard]] std::size_t quiet_bytes_max() const {
    return std::min<std::size_t>(2 << 20, object_bytes / 2);
  }

  std::shared_ptr<MemoryBudget> uploads;
  std::shared_ptr<MemoryBudget> blocks;
  std::shared_ptr<MemoryBudget> indexes;
  std::size_t object_bytes;  // of the records in a full data object
  std::size_t shared_object_bytes;
  std::size_t checked_objects_max;  // whose names a restore or sweep keeps at a time
  std::shared_ptr<SharedRate> copy_rate = std::make_shared<SharedRate>();
  std::shared_ptr<SharedRate> fetch_rate = std::make_shared<SharedRate>();
};

}  // namespace millrace::broker
