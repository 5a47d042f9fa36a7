#pragma once

#include <string>
#include <vector>

#include "base/result.h"
#include "controller/metadata/command.h"
#include "storage/file_system.h"

namespace millrace::node {

/// The users that a new cluster begins with, on the disk of a node that was formatted with them
/// (docs/formats/metadata.md). Nodes make salts of their own, so that the users cannot be in the
/// snapshot that each of them begins with: the node brings them as a command, and the file goes
/// when that is committed. They are secret as the metadata log is, which then has the same.
///
/// One thread; every call blocks. Survives a crash: the file, whole or not at all.
class FirstUsers {
 public:
  static constexpr const char* kFileName = "first-users";

  /// `files` outlives this.
  FirstUsers(storage::FileSystem& files, const std::string& log_dir);

  /// Requires: the directory of the metadata log. Errors: kIo, kNoSpace.
  [[nodiscard]] Status write(const std::vector<controller::ScramChange>& users) const;
  /// Empty when there are none, or none any more. Errors: kCorrupt, kIo.
  [[nodiscard]] Result<std::vector<controller::ScramChange>> read() const;
  [[nodiscard]] Status remove() const;

 private:
  storage::FileSystem& files_;
  const std::string path_;
};

}  // namespace millrace::node
