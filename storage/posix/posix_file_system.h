#pragma once

#include <functional>
#include <memory>

#include "base/executor.h"
#include "storage/file_system.h"

namespace millrace::storage {

/// Most descriptors that the files of one PosixFileSystem hold at the same time, if not told
/// otherwise.
inline constexpr std::size_t kDescriptorsMaxDefault = 8192;

/// FileSystem over Linux. Files open their descriptors when they are used and give up the least
/// recently used ones beyond `descriptors_max`, so that many File objects need few descriptors. A
/// descriptor with unsynced writes may be given up too: the kernel keeps the pages, and reports a
/// failed write-back at the next sync of any descriptor of the file (Linux 4.13 and later).
///
/// Closing the last descriptor of an unlinked file frees its blocks, which takes long. Such a close
/// is handed to `run_later`, if that is given, from whichever thread drops the file.
std::unique_ptr<FileSystem> make_posix_file_system(
    std::size_t descriptors_max = kDescriptorsMaxDefault,
    std::function<void(Task)> run_later = nullptr);

}  // namespace millrace::storage
