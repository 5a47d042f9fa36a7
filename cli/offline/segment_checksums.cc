#include "cli/offline/segment_checksums.h"

#include "storage/partition_metadata.h"
#include "storage/posix/posix_file_system.h"
#include "storage/segment/sum.h"
#include "storage/whole_file.h"

namespace millrace::cli {

Result<SegmentChecksums> SegmentChecksums::read(const std::filesystem::path& segment) {
  SegmentChecksums checksums;
  std::error_code ignored;
  const auto directory = std::filesystem::weakly_canonical(segment, ignored).parent_path();
  const auto name = storage::parse_partition_directory(directory.filename().string());
  if (!name || segment.extension() != ".log") return checksums;
  const auto files = storage::make_posix_file_system();
  ASSIGN_OR_RETURN(const auto metadata,
                   storage::read_whole_file(*files, directory / "partition.metadata"));
  ASSIGN_OR_RETURN(const auto entries,
                   storage::read_whole_file(*files, directory / segment.stem().concat(".sum")));
  if (!metadata || !entries) return checksums;
  ASSIGN_OR_RETURN(const TopicId topic, storage::parse_partition_metadata(as_text(*metadata)));
  checksums.id_ = {topic, name->partition};
  checksums.entries_ = storage::decode_sums(*entries);
  return checksums;
}

bool SegmentChecksums::accepts(ByteView batch, std::uint64_t position) const {
  if (!has_batch_from(position)) return true;
  const auto entry = storage::find_sum(entries_, static_cast<std::uint32_t>(position));
  return entry && entry->crc == storage::sum_of(id_, batch);
}

}  // namespace millrace::cli
