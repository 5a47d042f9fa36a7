#pragma once

#include <cstdint>
#include <filesystem>
#include <vector>

#include "base/bytes.h"
#include "base/ids.h"
#include "base/result.h"
#include "storage/write_op.h"

namespace millrace::cli {

/// The `.sum` file of a segment. Unlike a batch's CRC, it covers the batch's offset and position.
class SegmentChecksums {
 public:
  /// A segment of Kafka, or one outside its partition's directory, has none and passes each check.
  /// Errors: kIo, kCorrupt.
  static Result<SegmentChecksums> read(const std::filesystem::path& segment);

  /// A batch after the last entry passes, because its entry may still be in the journal.
  [[nodiscard]] bool accepts(ByteView batch, std::uint64_t position) const;
  [[nodiscard]] bool has_batch_from(std::uint64_t position) const {
    return !entries_.empty() && entries_.back().position >= position;
  }

 private:
  TopicPartitionId id_;
  std::vector<storage::SumEntry> entries_;
};

}  // namespace millrace::cli
