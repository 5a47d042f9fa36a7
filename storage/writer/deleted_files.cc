#include "storage/writer/deleted_files.h"

#include "storage/whole_file.h"

namespace millrace::storage {

Status DeletedFiles::remove(const std::string& path) const {
  std::string renamed = path + std::string(kDeletedSuffix);
  const Status moved = files_.rename(path, renamed);
  if (!moved && moved.error().code == ErrorCode::kNotFound) return {};
  // A full disk may have no room for the longer name, and an unlink needs none.
  if (!moved && moved.error().code == ErrorCode::kNoSpace) return remove_if_there(files_, path);
  RETURN_IF_ERROR(moved);
  if (!unlink_later_) return remove_if_there(files_, renamed);
  unlink_later_(std::move(renamed));
  return {};
}

}  // namespace millrace::storage
