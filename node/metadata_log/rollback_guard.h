#pragma once

#include <cstdint>
#include <span>
#include <string>

#include "raft/types.h"
#include "storage/file_system.h"

namespace millrace::node {

/// Raises a log directory's version stamp before the metadata log gets a millrace.version that the
/// stamped release does not support. A node uses a level only when its own metadata log has it, so
/// this also precedes every other write in that level's formats.
///
/// Owned by the QuorumStore; every call blocks. The stamp is never lowered, also not when the entry
/// is truncated. Errors: those of storage::raise_version_stamp.
class RollbackGuard {
 public:
  RollbackGuard(storage::FileSystem& files, std::string log_dir)
      : files_(files), log_dir_(std::move(log_dir)) {}

  Status stamp_for_level(std::int16_t level);
  Status stamp_for_entries(std::span<const raft::Entry> entries);

 private:
  storage::FileSystem& files_;
  const std::string log_dir_;
};

}  // namespace millrace::node
