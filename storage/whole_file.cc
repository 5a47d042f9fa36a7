#include "storage/whole_file.h"

#include <array>

namespace millrace::storage {

Status remove_if_there(FileSystem& files, const std::string& path) {
  auto removed = files.remove_file(path);
  if (!removed && removed.error().code == ErrorCode::kNotFound) return {};
  return removed;
}

Status remove_directory_with_files(FileSystem& files, const std::string& path) {
  ASSIGN_OR_RETURN(const auto names, files.list(path));
  for (const std::string& name : names) RETURN_IF_ERROR(remove_if_there(files, path + "/" + name));
  return files.remove_directory(path);
}

std::string directory_of(const std::string& path) {
  const auto slash = path.rfind('/');
  if (slash == std::string::npos) return ".";
  return slash == 0 ? "/" : path.substr(0, slash);
}

Status ensure_directory(FileSystem& files, const std::string& path) {
  auto created = files.create_directory(path);
  if (!created && created.error().code == ErrorCode::kNotFound) {
    RETURN_IF_ERROR(ensure_directory(files, directory_of(path)));
    created = files.create_directory(path);
  }
  if (created) return files.sync_directory(directory_of(path));
  if (created.error().code == ErrorCode::kAlreadyExists) return {};
  return created;
}

Result<std::optional<std::vector<std::uint8_t>>> read_whole_file(FileSystem& files,
                                                                 const std::string& path,
                                                                 OpenMode mode) {
  auto file = files.open(path, mode);
  if (!file && file.error().code == ErrorCode::kNotFound)
    return std::optional<std::vector<std::uint8_t>>();
  if (!file) return fail(file.error());
  ASSIGN_OR_RETURN(const auto size, (*file)->size());
  std::vector<std::uint8_t> bytes(size);
  ASSIGN_OR_RETURN(const auto got, (*file)->read_at(0, bytes));
  bytes.resize(got);
  return std::optional(std::move(bytes));
}

Result<StagedFile> stage_file(FileSystem& files, const std::string& path, ByteView content,
                              const char* suffix) {
  ASSIGN_OR_RETURN(const auto file, files.open(path + suffix, OpenMode::kCreateReadWrite));
  RETURN_IF_ERROR(file->truncate(0));
  const std::array<ByteView, 1> pieces{content};
  RETURN_IF_ERROR(file->write_at(0, pieces));
  return StagedFile{path, path + suffix, file};
}

Status sync_and_rename(FileSystem& files, std::span<const StagedFile> staged) {
  for (const StagedFile& each : staged) RETURN_IF_ERROR(each.temporary->sync());
  for (const StagedFile& each : staged)
    RETURN_IF_ERROR(files.rename(each.temporary_path, each.path));
  return {};
}

Status write_and_rename(FileSystem& files, const std::string& path, ByteView content) {
  ASSIGN_OR_RETURN(const StagedFile staged, stage_file(files, path, content));
  return sync_and_rename(files, {&staged, 1});
}

Status replace_whole_file(FileSystem& files, const std::string& path, ByteView content) {
  RETURN_IF_ERROR(write_and_rename(files, path, content));
  return files.sync_directory(directory_of(path));
}

}  // namespace millrace::storage
