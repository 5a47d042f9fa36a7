#include "storage/version_stamp.h"

#include <absl/strings/numbers.h>
#include <absl/strings/str_split.h>
#include <fmt/format.h>

#include <array>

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
      fmt::format("{}{} does not hold a version such as 0.2.0; write the version of the newest "
                  "Millrace that ran here into it",
                  directory, kStampFile));
}

/// Returns false if the stamp already holds the version `own`.
Result<bool> is_stamp_older(FileSystem& files, const std::string& directory, std::string_view own) {
  ASSIGN_OR_RETURN(const auto program, parse_version(own, directory));
  ASSIGN_OR_RETURN(const auto bytes, read_whole_file(files, directory + kStampFile));
  if (!bytes) return kUnstamped < program;
  ASSIGN_OR_RETURN(const auto stamped, parse_version(as_text(*bytes), directory));
  if (stamped <= program) return stamped < program;
  return fail(
      ErrorCode::kUnsupportedVersion,
      fmt::format(
          "{0} was written by Millrace {1}.{2}.{3}, and this is {4}, which could lose records "
          "there; install {1}.{2}.{3} or newer",
          directory, stamped[0], stamped[1], stamped[2], own));
}

}  // namespace

Status check_version_stamp(FileSystem& files, const std::string& directory, std::string_view own) {
  RETURN_IF_ERROR(is_stamp_older(files, directory, own));
  return {};
}

Status raise_version_stamp(FileSystem& files, const std::string& directory, std::string_view own) {
  ASSIGN_OR_RETURN(const auto lock, LogDirectory::lock(files, directory));
  ASSIGN_OR_RETURN(const bool is_older, is_stamp_older(files, directory, own));
  if (!is_older) return {};
  return replace_whole_file(files, directory + kStampFile, as_bytes(fmt::format("{}\n", own)));
}

}  // namespace millrace::storage
