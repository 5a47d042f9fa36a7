#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "base/result.h"
#include "storage/file_system.h"

namespace millrace::storage {

/// The whole content of a small file, or nothing when there is no such file. Errors: kIo.
Result<std::optional<std::vector<std::uint8_t>>> read_whole_file(FileSystem& files,
                                                                 const std::string& path,
                                                                 OpenMode mode = OpenMode::kRead);

/// Puts a new content in place of a file so that a power cut leaves the old or the new one: written
/// to
/// `<path>.tmp`, synced, renamed, directory synced.
Status replace_whole_file(FileSystem& files, const std::string& path, ByteView content);
/// The same without the sync of the directory.
Status write_and_rename(FileSystem& files, const std::string& path, ByteView content);

/// The two halves of write_and_rename(), for callers that replace many files.
struct StagedFile {
  std::string path;
  std::string temporary_path;
  std::shared_ptr<File> temporary;
};
/// Threads that may replace the same file at once need different suffixes.
Result<StagedFile> stage_file(FileSystem& files, const std::string& path, ByteView content,
                              const char* suffix = ".tmp");
Status sync_and_rename(FileSystem& files, std::span<const StagedFile> staged);

/// Removes a file that may be missing; not durable before its directory is synced. Errors: kIo.
Status remove_if_there(FileSystem& files, const std::string& path);

/// Removes a directory that holds files alone; not durable before its parent is synced.
Status remove_directory_with_files(FileSystem& files, const std::string& path);

/// The directory part of a path.
std::string directory_of(const std::string& path);

/// Creates the directory and those above it, durably, as far as they are missing.
Status ensure_directory(FileSystem& files, const std::string& path);

}  // namespace millrace::storage
