#pragma once

#include <optional>

#include "storage/tier/data_object.h"

namespace millrace::storage {

/// A shared object has the new records of many partitions, and their new manifests
/// (docs/formats/tier.md).

inline constexpr std::size_t kSharedPartitionsMax = 1000;

/// What one partition adds to a shared object. A value.
struct SharedPlan {
  TopicPartitionId id;
  UploadPlan upload;  // its name, position and previous state are ignored
  TierIndex base;     // the manifest that the records continue; it may have no entries
  Offset start;       // the log start offset
};

struct SharedManifest {
  TierEntry entry;
  TierIndex index;
};

struct SharedObject {
  BytesChain body;
  /// For each plan. Errors: those of build_data_object(); kWouldBlock if the object was full.
  std::vector<Result<SharedManifest>> manifests;
};

/// Waits for the disk. The object ends with the partition that reaches `bytes_max`. Requires:
/// `name` has the number of the plans.
SharedObject build_shared_object(FileSystem& files, const std::string& name,
                                 std::span<const SharedPlan> plans, std::size_t bytes_max);

/// Where the directory of a shared object is, whose name has the number `partitions`.
TierEntry directory_entry(const std::string& name, std::size_t partitions);
/// Returns the partition's manifests in the object. Errors: kCorrupt, kUnsupportedVersion.
Result<std::vector<TierEntry>> find_shared_manifests(const SharedBytes& stored,
                                                     const TierEntry& directory,
                                                     const TopicPartitionId& id);

}  // namespace millrace::storage
