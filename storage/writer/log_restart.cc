#include "storage/writer/log_restart.h"

#include <absl/strings/numbers.h>
#include <fmt/format.h>

#include <optional>

#include "storage/aborted_index.h"
#include "storage/compaction/compaction_state.h"
#include "storage/compaction/segment_rewrite.h"
#include "storage/scrub_progress.h"
#include "storage/segment/segment_name.h"
#include "storage/whole_file.h"

namespace millrace::storage {

namespace {

constexpr const char* kDoneFile = "/restarts";
constexpr const char* kEpochFile = "leader-epoch-checkpoint";
constexpr std::string_view kAsideMark = ".damaged-";

/// Returns the offset in the name of one of the log's files; nothing for other files.
std::optional<Offset> offset_of(std::string_view name) {
  for (const char* suffix :
       {".log", ".sum", ".index", ".timeindex", ".snapshot", kAbortedFileSuffix}) {
    if (const auto offset = offset_in(name, suffix)) return offset;
  }
  return std::nullopt;
}

/// Removes, keeps or renames one file. `aside` is the suffix of the files that this restart keeps.
Status remove_or_set_aside(FileSystem& files, const std::string& directory, const std::string& name,
                           const JournalRestart& restart, const std::string& aside,
                           const DeletedFiles& deleted_files) {
  const std::string path = directory + "/" + name;
  if (name.ends_with(kDeletedSuffix)) return {};
  if (name == kCompactionFile || name == kScrubFile ||
      name.find(kCompactedMark) != std::string::npos)
    return deleted_files.remove(path);
  const bool has_damage = restart.damaged_from != kNoOffset;
  if (name.find(kAsideMark) != std::string::npos) {
    if (!has_damage || name.ends_with(aside)) return {};
    return deleted_files.remove(path);
  }
  const auto offset = offset_of(name);
  if (!offset && name != kEpochFile) return {};
  const bool is_evidence = name.ends_with(".log") || name.ends_with(".sum");
  if (has_damage && is_evidence && *offset >= restart.damaged_from)
    return files.rename(path, path + aside);
  return deleted_files.remove(path);
}

}  // namespace

Result<std::uint64_t> restarts_done(FileSystem& files, const std::string& directory) {
  ASSIGN_OR_RETURN(const auto bytes, read_whole_file(files, directory + kDoneFile));
  if (!bytes) return std::uint64_t{0};
  std::uint64_t done = 0;
  // An unreadable number counts as very large, so that no files are removed because of it.
  if (!absl::SimpleAtoi(std::string(as_text(*bytes)), &done)) return UINT64_MAX / 2;
  return done;
}

Status restart_files(FileSystem& files, const std::string& directory, const JournalRestart& restart,
                     const DeletedFiles& deleted_files) {
  const std::string aside = fmt::format("{}{}", kAsideMark, restart.number);
  ASSIGN_OR_RETURN(const auto names, files.list(directory));
  for (const std::string& name : names)
    RETURN_IF_ERROR(remove_or_set_aside(files, directory, name, restart, aside, deleted_files));
  const SegmentFiles first{directory, restart.offset, nullptr};
  RETURN_IF_ERROR(files.open(first.path(".log"), OpenMode::kCreateReadWrite));
  RETURN_IF_ERROR(files.sync_directory(directory));
  return replace_whole_file(files, directory + kDoneFile, as_bytes(std::to_string(restart.number)));
}

}  // namespace millrace::storage
