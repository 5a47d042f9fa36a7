#pragma once

#include <string>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "storage/file_system.h"

namespace millrace::node {

/// The node ids of the first voters, on the disk of one of them that was formatted with --automatic
/// (docs/formats/metadata.md). The node removes the file once it has joined a cluster.
///
/// One thread; every call blocks. Survives a crash: the file, whole or not at all.
class FirstVoters {
 public:
  static constexpr const char* kFileName = "first-voters";

  /// `files` outlives this.
  FirstVoters(storage::FileSystem& files, const std::string& log_dir);

  /// Requires: the directory of the metadata log. Errors: kIo, kNoSpace.
  [[nodiscard]] Status write(const std::vector<NodeId>& voters) const;
  /// Returns an empty list if the file does not exist. Errors: kCorrupt, kIo.
  [[nodiscard]] Result<std::vector<NodeId>> read() const;
  [[nodiscard]] Status remove() const;

 private:
  storage::FileSystem& files_;
  const std::string path_;
};

}  // namespace millrace::node
