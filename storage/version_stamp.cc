#include "storage/version_stamp.h"

#include <absl/strings/numbers.h>
#include <absl/strings/str_split.h>
#include <fmt/format.h>

#include <array>

#include "base/version.h"
#include "storage/log_directory.h"
#include "storage/whole_file.h"

namespace millrace::storage {
namespace {

constexpr const char* kStampFile = "/program-version";
using ProgramVersion = std::array<std::uint32_t, 3>;
/// The version assumed for a directory without a stamp: those releases wrote none.
constexpr ProgramVersion kUnstamped{0, 1, 0};

Result<ProgramVersion> parse_version(std::string_view text, const std::string& directory) {
  const std::vector<std::string> parts = absl::StrSplit(std::string(text), '.');
  ProgramVersion version{};
  bool is_good = parts.size() == version.size();
  for (std::size_t i = 0; is_good && i < version.size(); ++i)
    is_good = absl::SimpleAtoi(parts[i], &version[i]);
  if (is_good) return version;
  return fail(
      ErrorCode::kCorrupt,
      fmt::format("{0}{1} does not hold a version in plain ASCII; write {2} into it and start this "
                  "program, which raises it if necessary. If a release after {3} has run here, "
                  "write that release's version instead",
                  directory, kStampFile, rollback_version(), program_version()));
}

Result<ProgramVersion> read_stamp(FileSystem& files, const std::string& directory) {
  ASSIGN_OR_RETURN(const auto bytes, read_whole_file(files, directory + kStampFile));
  if (!bytes) return kUnstamped;
  return parse_version(as_text(*bytes), directory);
}

/// On a full disk, a stamp of the same length is overwritten in place. Otherwise the metadata log
/// would wait for the stamp, and with it the deletion that frees space.
Status write_stamp(FileSystem& files, const std::string& path, ByteView stamp) {
  auto replaced = replace_whole_file(files, path, stamp);
  if (replaced || replaced.error().code != ErrorCode::kNoSpace) return replaced;
  const auto file = files.open(path, OpenMode::kReadWrite);
  if (!file || (*file)->size().value_or(0) != stamp.size()) return replaced;
  RETURN_IF_ERROR((*file)->write_at(0, std::array{stamp}));
  RETURN_IF_ERROR((*file)->sync());
  return files.sync_directory(directory_of(path));  // the rename may have succeeded
}

}  // namespace

Status check_version_stamp(FileSystem& files, const std::string& directory, std::string_view own) {
  ASSIGN_OR_RETURN(const auto program, parse_version(own, directory));
  ASSIGN_OR_RETURN(const auto stamped, read_stamp(files, directory));
  if (stamped <= program) return {};
  return fail(
      ErrorCode::kUnsupportedVersion,
      fmt::format(
          "{0} was written by Millrace {1}.{2}.{3}, and this is {4}, which could lose records "
          "there; install {1}.{2}.{3} or newer",
          directory, stamped[0], stamped[1], stamped[2], own));
}

Status raise_version_stamp(FileSystem& files, const std::string& directory,
                           std::string_view needed) {
  ASSIGN_OR_RETURN(const auto wanted, parse_version(needed, directory));
  ASSIGN_OR_RETURN(const auto stamped, read_stamp(files, directory));
  if (stamped >= wanted) return {};
  return write_stamp(files, directory + kStampFile, as_bytes(fmt::format("{}\n", needed)));
}

Status stamp_before_writing(FileSystem& files, const std::string& directory) {
  ASSIGN_OR_RETURN(const auto lock, LogDirectory::lock(files, directory));
  RETURN_IF_ERROR(check_version_stamp(files, directory, program_version()));
  return raise_version_stamp(files, directory, rollback_version());
}

}  // namespace millrace::storage
