#pragma once

#include <string>
#include <string_view>

#include "base/result.h"
#include "storage/file_system.h"

/// The file `program-version` of a log directory names the newest program that has written there,
/// and keeps older ones out: docs/formats/log_directory.md. Versions are MAJOR.MINOR.PATCH.
namespace millrace::storage {

/// Changes nothing. Errors: kUnsupportedVersion, with the version that is needed; kCorrupt; kIo.
Status check_version_stamp(FileSystem& files, const std::string& directory, std::string_view own);

/// Makes the same check under the directory's lock, then durably sets the stamp to `own`. Call it
/// before the first write. Errors: also kLocked and kNoSpace.
Status raise_version_stamp(FileSystem& files, const std::string& directory, std::string_view own);

}  // namespace millrace::storage
