#include "storage/compaction/segment_swap.h"

#include <fmt/format.h>

#include "storage/compaction/segment_rewrite.h"
#include "storage/segment/segment_name.h"
#include "storage/whole_file.h"

namespace millrace::storage {

Status swap_segments(FileSystem& files, const std::string& directory,
                     const JournalCompaction& compaction) {
  const SegmentFiles segment{directory, compaction.segment_base, nullptr};
  for (const char* suffix : kSegmentSuffixes) {
    const auto moved = files.rename(segment.path(compacted_suffix(suffix, compaction.number)),
                                    segment.path(suffix));
    if (!moved && moved.error().code != ErrorCode::kNotFound) return moved;
  }
  RETURN_IF_ERROR(files.sync_directory(directory));
  // The old segments were needed up to this point. Their unlink is quick without DeletedFiles,
  // because compaction keeps their `.log` files open, and the last close frees the space in the
  // background.
  ASSIGN_OR_RETURN(const auto names, files.list(directory));
  for (const std::string& name : names) {
    for (const char* suffix : kSegmentSuffixes) {
      const auto base = offset_in(name, suffix);
      const bool is_old = base && *base > compaction.segment_base && *base < compaction.end;
      if (is_old) RETURN_IF_ERROR(files.remove_file(fmt::format("{}/{}", directory, name)));
    }
  }
  return files.sync_directory(directory);
}

}  // namespace millrace::storage
