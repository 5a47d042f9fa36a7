#include "storage/writer/space_reserve.h"

#include <algorithm>

namespace millrace::storage {
namespace {

std::string reserve_path(const std::string& directory) {
  return directory + "/.reserve";
}

/// Whether it fitted. What a failed attempt has taken is given back.
Result<bool> try_allocate(File& file, std::uint64_t bytes) {
  auto allocated = file.allocate(0, bytes, false);
  if (allocated) allocated = file.sync();
  if (allocated) return true;
  if (allocated.error().code != ErrorCode::kNoSpace) return fail(allocated.error());
  RETURN_IF_ERROR(file.truncate(0));
  return false;
}

}  // namespace

Result<std::uint64_t> reserve_goal(FileSystem& files, const std::string& directory) {
  ASSIGN_OR_RETURN(const auto space, files.space(directory));
  return std::min(kReserveBytesMax, space.total_bytes / kReserveShare);
}

Result<std::uint64_t> reserve_space(FileSystem& files, const std::string& directory,
                                    std::uint64_t bytes) {
  RETURN_IF_ERROR(release_space(files, directory));
  auto file = files.open(reserve_path(directory), OpenMode::kCreateReadWrite);
  if (!file && file.error().code == ErrorCode::kNoSpace) return std::uint64_t{0};
  if (!file) return fail(file.error());
  for (; bytes >= kReserveBytesMin; bytes -= bytes / kReserveStep) {
    ASSIGN_OR_RETURN(const bool fits, try_allocate(**file, bytes));
    if (!fits) continue;
    RETURN_IF_ERROR(files.sync_directory(directory));
    return bytes;
  }
  RETURN_IF_ERROR(release_space(files, directory));
  return std::uint64_t{0};
}

bool borrow_from_reserve(FileSystem& files, const std::string& directory, std::uint64_t bytes) {
  const auto file = files.open(reserve_path(directory), OpenMode::kReadWrite);
  const std::uint64_t size = file ? (*file)->size().value_or(0) : 0;
  return size > 0 && (*file)->truncate(size - std::min(size, bytes)) && (*file)->sync();
}

Status write_with_reserve(FileSystem& files, const std::string& directory, std::uint64_t bytes,
                          const std::function<Status()>& write) {
  Status written = write();
  while (!written && written.error().code == ErrorCode::kNoSpace &&
         borrow_from_reserve(files, directory, bytes + kFileOverheadBytes))
    written = write();
  return written;
}

bool refill_reserve(FileSystem& files, const std::string& directory) {
  const auto file = files.open(reserve_path(directory), OpenMode::kReadWrite);
  if (!file) return true;
  const std::uint64_t goal = reserve_goal(files, directory).value_or(0);
  for (std::uint64_t size = (*file)->size().value_or(goal); size < goal; size += kReserveBytesMin) {
    if (!(*file)->allocate(size, std::min(kReserveBytesMin, goal - size), false)) return false;
  }
  return true;
}

Status release_space(FileSystem& files, const std::string& directory) {
  const auto removed = files.remove_file(reserve_path(directory));
  if (!removed && removed.error().code == ErrorCode::kNotFound) return {};
  RETURN_IF_ERROR(removed);
  return files.sync_directory(directory);
}

}  // namespace millrace::storage
