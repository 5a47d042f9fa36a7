#pragma once

#include <cstdint>
#include <string>

#include "base/result.h"
#include "storage/deleted_files.h"
#include "storage/file_system.h"
#include "storage/journal.h"

/// The files of a log that begins anew: see Log::restart_at and docs/formats/segment.md. The
/// journal knows of a restart before its first file changes, and `restarts` in the partition's
/// directory says which one was the last to be finished, so that it is done to its end, and once.
namespace millrace::storage {

/// The number of the last finished restart; 0 before the first. Errors: kIo.
Result<std::uint64_t> restarts_done(FileSystem& files, const std::string& directory);

/// Takes away what the log had, sets damaged segments aside instead of those of an earlier restart,
/// makes the first segment, and notes that this restart is finished; all durable. May be
/// interrupted anywhere and run again. Errors: kIo, kNoSpace.
Status restart_files(FileSystem& files, const std::string& directory, const JournalRestart& restart,
                     const DeletedFiles& deleted_files);

}  // namespace millrace::storage
