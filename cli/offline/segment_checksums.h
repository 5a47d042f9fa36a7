#pragma once

#include <cstdint>
#include <filesystem>
#include <optional>
#include <vector>

#include "base/bytes.h"
#include "base/ids.h"
#include "base/result.h"
#include "storage/write_op.h"

namespace millrace::cli {

/// Returns nothing for a segment outside its partition's directory. Errors: kIo, kCorrupt.
Result<std::optional<TopicPartitionId>> partition_of_segment(const std::filesystem::path& segment);

/// The `.sum` file of a segment. Unlike a batch's CRC, it covers the batch's offset and position.
class SegmentChecksums {
 public:
  enum class Verdict : std::uint8_t { kMatches, kDiffers, kUnknown };

  /// Call it before the segment is opened: a node writes each batch before its checksum. A segment
  /// of Kafka has no checksums. Errors: kIo.
  static Result<SegmentChecksums> read(const std::filesystem::path& segment,
                                       const TopicPartitionId& id);

  /// kUnknown after the last entry, because the batch's entry may still be in the journal.
  Verdict check(ByteView batch, std::uint64_t position);
  /// Whether there are checksums for batches that a segment of this size lacks.
  bool reaches_beyond(std::uint64_t size);
  [[nodiscard]] bool is_empty() const { return entries_.empty(); }

 private:
  [[nodiscard]] bool has_batch_from(std::uint64_t position) const {
    return !entries_.empty() && entries_.back().position >= position;
  }
  /// Compaction renames the new `.sum` file before the new segment, so the two may not belong
  /// together. Drops the entries in that case.
  void drop_if_compacted();

  std::filesystem::path segment_;
  std::uint64_t inode_ = 0;  // of the segment, before the entries were read
  TopicPartitionId id_;
  std::vector<storage::SumEntry> entries_;
  bool may_be_compacted_ = true;
};

}  // namespace millrace::cli
