#pragma once

#include <functional>
#include <string>
#include <string_view>

#include "base/result.h"
#include "storage/file_system.h"

namespace millrace::storage {

/// The suffix of a file that waits to be unlinked. Recovery removes any such files that are left.
inline constexpr std::string_view kDeletedSuffix = ".deleted";

/// Removes the files of logs in two steps, because unlinking a large file takes long: a rename on
/// the caller's thread, and the unlink wherever `unlink_later` runs it.
class DeletedFiles {
 public:
  /// Gets the path of a renamed file. The file may be gone by the time of the unlink.
  using UnlinkLater = std::function<void(std::string path)>;

  /// Without `unlink_later`, remove() unlinks at once.
  explicit DeletedFiles(FileSystem& files, UnlinkLater unlink_later = nullptr)
      : files_(files), unlink_later_(std::move(unlink_later)) {}

  /// The file may be missing. Not durable before its directory is synced. Errors: kIo.
  Status remove(const std::string& path) const;

 private:
  FileSystem& files_;
  const UnlinkLater unlink_later_;
};

}  // namespace millrace::storage
