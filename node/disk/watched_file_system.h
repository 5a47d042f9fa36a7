#pragma once

#include <memory>

#include "node/disk/disk_operations.h"
#include "storage/file_system.h"

namespace millrace::node {

/// A file system that passes every call on to `files`, and registers it with `operations` while it
/// runs. `operations` outlives the result and all its files.
std::unique_ptr<storage::FileSystem> watch_file_system(std::unique_ptr<storage::FileSystem> files,
                                                       DiskOperations& operations);

}  // namespace millrace::node
