#pragma once

#include "storage/tier/data_object.h"
#include "storage/tier/object_store.h"

namespace millrace::storage {

/// The request for a footer together with its blocks.
ObjectRequest request_for_records(const TierEntry& footer);

/// Adjoining footers whose records go into one new data object. A value.
struct MergePlan {
  std::string name;
  std::vector<TierEntry> footers;
  std::vector<SharedBytes> stored;  // the response to request_for_records(), for each footer
  Offset start;                     // batches that end at or below it are left out
  std::size_t block_bytes = 0;
};

/// The result has no end state. Requires: every footer ends above `start`. Errors: kCorrupt,
/// kUnsupportedVersion.
Result<DataObject> build_merged_object(const MergePlan& plan);

}  // namespace millrace::storage
