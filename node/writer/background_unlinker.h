#pragma once

#include "node/loops/io_pool.h"
#include "storage/file_system.h"
#include "storage/writer/deleted_files.h"

namespace millrace::node {

/// Unlinks files as background tasks of `pool`, one file at a time, so that a checkpoint never
/// queues behind more than one. Files that are left when the pool stops are removed by the next
/// start. `files` outlives the pool's threads.
storage::DeletedFiles::UnlinkLater unlink_in_background(storage::FileSystem& files, IoPool& pool);

}  // namespace millrace::node
