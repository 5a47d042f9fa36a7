#pragma once

#include <cstddef>
#include <vector>

#include "storage/write_op.h"

namespace millrace::storage {

/// Appends are merged up to this size. A larger write is no cheaper for each byte, and its first
/// batch would reach the followers later.
inline constexpr std::size_t kMergedAppendBytesMax = 1 << 20;

/// Returns `ops` with the consecutive appends of each log merged, so that they take one write.
///
/// A merged append has the place of its first part. Its later parts overtake only operations of
/// other logs, and NoteHighWatermarkOp. On a full disk all its parts fail together.
std::vector<WriteOp> merge_appends(std::vector<WriteOp> ops);

}  // namespace millrace::storage
