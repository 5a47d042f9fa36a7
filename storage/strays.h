#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "storage/file_system.h"

/// Directories of partitions that a node has set aside: docs/formats/log_directory.md. A node never
/// reads or removes them, so both may be done while it runs.
namespace millrace::storage {

inline constexpr std::string_view kStraySuffix = ".stray";

struct Stray {
  std::string name;  // in the log directory
  std::uint64_t bytes = 0;
  TimestampMs written_at = kNoTimestamp;  // of its newest file
};

/// By name. Blocks. Errors: those of the file system.
Result<std::vector<Stray>> list_strays(FileSystem& files, const std::string& log_directory);

}  // namespace millrace::storage
