#pragma once

#include <cstdint>
#include <string>

#include "base/result.h"
#include "storage/file_system.h"
#include "storage/writer/deleted_files.h"
#include "storage/writer/journal.h"

/// The file changes for a log that restarts empty: see Log::restart_at and docs/formats/segment.md.
/// The journal records a restart before any file changes, and the file `restarts` in the
/// partition's directory has the number of the last finished one. So each restart is completed
/// exactly once.
namespace millrace::storage {

/// The number of the last finished restart; 0 before the first. Errors: kIo.
Result<std::uint64_t> restarts_done(FileSystem& files, const std::string& directory);

/// Removes the log's files, sets corrupt segments aside (replacing those of an earlier restart),
/// creates the first segment, and records that this restart is finished, all durably. May be
/// interrupted anywhere and run again. Errors: kIo, kNoSpace.
Status restart_files(FileSystem& files, const std::string& directory, const JournalRestart& restart,
                     const DeletedFiles& deleted_files);

}  // namespace millrace::storage
