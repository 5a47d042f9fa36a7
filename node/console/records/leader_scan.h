#pragma once

#include <functional>
#include <memory>

#include "base/memory_budget.h"
#include "node/console/records/record_copy.h"
#include "node/console/records/scan_source.h"

namespace millrace::node {

/// Of one request on one leader.
struct ScanLimits {
  std::size_t stored_bytes = 256 << 20;
  Duration time = std::chrono::seconds(1);
  std::size_t decompressed_batch_bytes = 64 << 20;
};

struct ScanContext {
  ScanSource& source;
  const Clock& clock;
  /// Charges bytes to the principal's quota, and returns how long the principal is throttled.
  std::function<Duration(std::size_t)> charge;
  DecodeRecords decode = nullptr;  // null without a schema registry
  std::shared_ptr<MemoryBudget> memory = nullptr;
  ScanLimits limits{};
};

/// Reads the partitions in turns until it has the next page, or reaches a limit. Blocks. Errors:
/// kInvalidArgument for the pattern; those of a partition are part of the response.
Result<ScanResponse> scan_partitions(const ScanRequest& request, const ScanContext& context);

}  // namespace millrace::node
