#pragma once

#include <string>
#include <vector>

#include "base/result.h"
#include "controller/metadata/command.h"
#include "storage/file_system.h"

namespace millrace::node {

/// The initial users of a new cluster, on the disk of a node that was formatted with them
/// (docs/formats/metadata.md). Each node generates its own salts, so the users cannot be in the
/// initial snapshot. Instead the node submits them as a command, and removes the file when that is
/// committed. The file is as secret as the metadata log, which then holds the same credentials.
///
/// One thread; every call blocks. Survives a crash: the file, whole or not at all.
class FirstUsers {
 public:
  static constexpr const char* kFileName = "first-users";

  /// `files` outlives this.
  FirstUsers(storage::FileSystem& files, const std::string& log_dir);

  /// Requires: the directory of the metadata log. Errors: kIo, kNoSpace.
  [[nodiscard]] Status write(const std::vector<controller::ScramChange>& users) const;
  /// Returns an empty list if the file does not exist. Errors: kCorrupt, kIo.
  [[nodiscard]] Result<std::vector<controller::ScramChange>> read() const;
  [[nodiscard]] Status remove() const;

 private:
  storage::FileSystem& files_;
  const std::string path_;
};

}  // namespace millrace::node
