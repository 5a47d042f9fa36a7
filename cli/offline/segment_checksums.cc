#include "cli/offline/segment_checksums.h"

#include <fmt/format.h>
#include <sys/stat.h>

#include <utility>

#include "storage/compaction/segment_rewrite.h"
#include "storage/partition_metadata.h"
#include "storage/posix/posix_file_system.h"
#include "storage/segment/sum.h"
#include "storage/whole_file.h"

namespace millrace::cli {
namespace {

std::filesystem::path real_directory_of(const std::filesystem::path& file) {
  std::error_code ignored;
  return std::filesystem::weakly_canonical(file, ignored).parent_path();
}

/// 0 if the file is missing.
std::uint64_t inode_of(const std::filesystem::path& file) {
  struct stat status{};
  return ::stat(file.c_str(), &status) == 0 ? status.st_ino : 0;
}

bool has_compacted_copy(const std::filesystem::path& segment) {
  const std::string prefix = segment.filename().string().append(storage::kCompactedMark);
  std::error_code error;
  for (std::filesystem::directory_iterator each(real_directory_of(segment), error), end;
       !error && each != end; each.increment(error)) {
    if (each->path().filename().string().starts_with(prefix)) return true;
  }
  return false;
}

}  // namespace

Result<std::optional<TopicPartitionId>> partition_of_segment(const std::filesystem::path& segment) {
  const auto directory = real_directory_of(segment);
  const auto name = storage::parse_partition_directory(directory.filename().string());
  if (!name || segment.extension() != ".log") return std::nullopt;
  ASSIGN_OR_RETURN(const auto metadata, storage::read_whole_file(*storage::make_posix_file_system(),
                                                                 directory / "partition.metadata"));
  if (!metadata) return std::nullopt;
  const auto topic = storage::parse_partition_metadata(as_text(*metadata));
  if (!topic)
    return fail(ErrorCode::kCorrupt,
                fmt::format("{}/{}; copy the file from another replica of the partition",
                            directory.string(), topic.error().message));
  return TopicPartitionId{*topic, name->partition};
}

Result<SegmentChecksums> SegmentChecksums::read(const std::filesystem::path& segment,
                                                const TopicPartitionId& id) {
  SegmentChecksums checksums;
  checksums.segment_ = segment;
  checksums.inode_ = inode_of(segment);
  checksums.id_ = id;
  ASSIGN_OR_RETURN(const auto entries, storage::read_whole_file(*storage::make_posix_file_system(),
                                                                real_directory_of(segment) /
                                                                    segment.stem().concat(".sum")));
  if (entries) checksums.entries_ = storage::decode_sums(*entries);
  return checksums;
}

SegmentChecksums::Verdict SegmentChecksums::check(ByteView batch, std::uint64_t position) {
  if (!has_batch_from(position)) return Verdict::kUnknown;
  const auto entry = storage::find_sum(entries_, static_cast<std::uint32_t>(position));
  if (entry && entry->crc == storage::sum_of(id_, batch)) return Verdict::kMatches;
  drop_if_compacted();
  return is_empty() ? Verdict::kUnknown : Verdict::kDiffers;
}

bool SegmentChecksums::reaches_beyond(std::uint64_t size) {
  if (has_batch_from(size)) drop_if_compacted();
  return has_batch_from(size);
}

void SegmentChecksums::drop_if_compacted() {
  // In this order, so that a rename between the two checks is noticed.
  if (std::exchange(may_be_compacted_, false) &&
      (has_compacted_copy(segment_) || inode_of(segment_) != inode_))
    entries_.clear();
}

}  // namespace millrace::cli
