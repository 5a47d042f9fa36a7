#pragma once

#include <string>
#include <string_view>

#include "base/result.h"
#include "storage/file_system.h"

/// The file `program-version` of a log directory names the oldest release that can open the
/// directory: docs/formats/log_directory.md. Versions are MAJOR.MINOR.PATCH.
namespace millrace::storage {

/// Changes nothing. Errors: kUnsupportedVersion, with the version that is needed; kCorrupt; kIo.
Status check_version_stamp(FileSystem& files, const std::string& directory, std::string_view own);

/// Durably sets the stamp to `needed`, unless it is at least that. Requires: the directory's lock.
/// Errors: kCorrupt, kIo, kNoSpace.
Status raise_version_stamp(FileSystem& files, const std::string& directory,
                           std::string_view needed);

/// Takes the directory's lock, checks that this program may open the directory, and raises the
/// stamp to rollback_version(). Call it before the first write. Errors: all above, and kLocked.
Status stamp_before_writing(FileSystem& files, const std::string& directory);

}  // namespace millrace::storage
