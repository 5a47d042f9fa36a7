#pragma once

#include <string>

#include "base/result.h"
#include "storage/file_system.h"
#include "storage/writer/journal.h"

namespace millrace::storage {

/// Renames the files of a compacted segment to their final names, then removes the segments that it
/// replaces, all durably. The journal has recorded the swap before, so it may be interrupted
/// anywhere and run again; a finished swap does nothing. Errors: kIo, kNoSpace.
Status swap_segments(FileSystem& files, const std::string& directory,
                     const JournalCompaction& compaction);

}  // namespace millrace::storage
