#pragma once

#include "storage/compaction/compaction.h"

namespace millrace::sim {

/// A Pace that never throttles compaction.
class FreePace final : public storage::Pace {
 public:
  bool spend(std::uint64_t /*bytes*/) override { return true; }
};

}  // namespace millrace::sim
