#include "storage/segment/index_files.h"

#include <algorithm>

#include "storage/segment/sum.h"
#include "storage/whole_file.h"

namespace millrace::storage {

Result<EntryFile> EntryFile::open(FileSystem& files, const std::string& path,
                                  std::size_t entry_bytes) {
  EntryFile opened(entry_bytes);
  auto file = files.open(path, OpenMode::kRead);
  if (!file && file.error().code == ErrorCode::kNotFound) return opened;
  if (!file) return fail(file.error());
  opened.file_ = std::move(*file);
  ASSIGN_OR_RETURN(opened.bytes_, opened.file_->size());
  return opened;
}

Result<std::vector<std::uint8_t>> EntryFile::read(std::size_t first, std::size_t end) const {
  end = std::min(end, count());
  std::vector<std::uint8_t> bytes((end - std::min(first, end)) * entry_bytes_);
  if (bytes.empty()) return bytes;
  ASSIGN_OR_RETURN(const std::size_t got, file_->read_at(first * entry_bytes_, bytes));
  bytes.resize(got - got % entry_bytes_);
  return bytes;
}

Result<std::size_t> EntryFile::upper_bound(std::uint64_t key) const {
  std::size_t low = 0;
  for (std::size_t high = count(); low < high;) {
    const std::size_t middle = low + (high - low) / 2;
    ASSIGN_OR_RETURN(const auto entry, read(middle, middle + 1));
    if (entry.empty() || load_be<std::uint32_t>(entry.data()) > key) {
      high = middle;
    } else {
      low = middle + 1;
    }
  }
  return low;
}

Result<std::shared_ptr<SegmentIndex>> load_index(FileSystem& files, const SegmentFiles& segment,
                                                 std::uint64_t segment_bytes, OpenMode mode) {
  ASSIGN_OR_RETURN(const auto offsets, read_whole_file(files, segment.path(".index"), mode));
  ASSIGN_OR_RETURN(const auto times, read_whole_file(files, segment.path(".timeindex"), mode));
  ASSIGN_OR_RETURN(const auto sums, read_whole_file(files, segment.path(".sum"), mode));
  const std::vector<std::uint8_t> none;
  return std::make_shared<SegmentIndex>(SegmentIndex::decode(
      offsets.value_or(none), times.value_or(none), sums.value_or(none), segment_bytes));
}

Result<std::shared_ptr<SegmentIndex>> load_index_part(FileSystem& files, const ReadPlan& plan) {
  constexpr std::size_t kEntriesBefore = 2;  // as SegmentIndex::range_around() needs
  if (plan.loaded_index_bytes_max == UINT64_MAX) return nullptr;
  ASSIGN_OR_RETURN(const auto offsets,
                   EntryFile::open(files, plan.files->path(".index"), kOffsetEntryBytes));
  ASSIGN_OR_RETURN(const auto sums,
                   EntryFile::open(files, plan.files->path(".sum"), kSumEntryBytes));
  if (sums.bytes() + offsets.count() * (kOffsetEntryBytes + kTimeEntryBytes) <=
      plan.loaded_index_bytes_max)
    return nullptr;

  const auto relative = static_cast<std::uint32_t>(plan.from - plan.files->base_offset);
  ASSIGN_OR_RETURN(const std::size_t above, offsets.upper_bound(relative));
  ASSIGN_OR_RETURN(const auto entries,
                   offsets.read(above - std::min(above, kEntriesBefore), above + 1));
  const SegmentIndex near = SegmentIndex::decode(entries, {}, {}, plan.end);
  const std::uint64_t first =
      above < kEntriesBefore || near.offsets().empty() ? 0 : near.offsets().front().position;
  const std::uint64_t last = near.range_around(relative, plan.end).last +
                             std::min<std::uint64_t>(plan.max_bytes, plan.end);
  ASSIGN_OR_RETURN(const std::size_t begin, sums.upper_bound(first));
  ASSIGN_OR_RETURN(const std::size_t end, sums.upper_bound(last));
  ASSIGN_OR_RETURN(const auto checksums, sums.read(std::max<std::size_t>(begin, 1) - 1, end + 1));
  return std::make_shared<SegmentIndex>(SegmentIndex::decode(entries, {}, checksums, plan.end));
}

Result<std::vector<std::uint8_t>> join_index_file(FileSystem& files, const std::string& path,
                                                  ByteView tail) {
  const bool has_times = path.ends_with(".timeindex");
  const std::size_t entry_bytes = has_times ? kTimeEntryBytes : kOffsetEntryBytes;
  const auto offset_of = [&](const std::uint8_t* entry) {
    return load_be<std::uint32_t>(entry + (has_times ? sizeof(TimestampMs) : 0));
  };
  std::vector<std::uint8_t> joined;
  if (tail.empty()) return joined;
  auto saved = read_whole_file(files, path);
  if (!saved && saved.error().code != ErrorCode::kIo) return fail(saved.error());
  if (saved && *saved) joined = std::move(**saved);
  std::size_t kept = 0;
  while (kept + entry_bytes <= joined.size() && offset_of(&joined[kept]) < offset_of(tail.data()))
    kept += entry_bytes;
  joined.resize(kept);
  joined.insert(joined.end(), tail.begin(), tail.end());
  return joined;
}

}  // namespace millrace::storage
