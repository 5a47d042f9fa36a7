#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "storage/file_system.h"
#include "storage/log/log_config.h"
#include "storage/segment/log_segment.h"

namespace millrace::storage {

/// The suffixes of a segment's files, in the order in which they are renamed: `.log` is last.
inline constexpr const char* kSegmentSuffixes[] = {".sum", ".index", ".timeindex", ".log"};
/// The order in which files are removed: a crash must not leave records without their checksums,
/// which would count as corruption.
inline constexpr const char* kRemovalOrder[] = {".log", ".index", ".timeindex", ".sum"};

/// Returns the temporary suffix that a file written by compaction `number` of a log has instead of
/// `suffix`, until it replaces the old segments.
std::string compacted_suffix(std::string_view suffix, std::uint64_t number);
inline constexpr std::string_view kCompactedMark = ".compacted-";

/// Writes a new segment under a temporary name, batch by batch. Used once, by one thread.
class SegmentRewrite {
 public:
  /// With `may_borrow` a write that finds the disk full takes its space from the reserve.
  SegmentRewrite(FileSystem& files, const TopicPartitionId& id, std::string directory, Offset base,
                 std::uint64_t number, const LogConfig& config, bool may_borrow = false);

  /// Requires: offsets grow.
  Status add(const kafka::BatchHeader& header, ByteView batch);
  /// Writes the buffered batches and makes all files and their names durable. `end` is the end
  /// offset of the last segment that this one replaces.
  Result<LogSegment> finish(Offset end);
  /// Removes the files that were written.
  void discard();

  /// Whether a whole segment with this size, index and end offset can still be added: positions,
  /// offsets and indexes have limits. With time-based retention, segments more than segment.ms
  /// apart are not merged: the newest record would delay the deletion of the oldest.
  [[nodiscard]] bool has_room_for(std::uint64_t bytes, const SegmentIndex& index, Offset end) const;

 private:
  [[nodiscard]] std::string path(std::string_view suffix) const;
  template <class Write>
  Status with_space(std::uint64_t bytes, Write write) const;
  Status try_write_buffer();
  Status write_buffer();
  Status save(std::string_view suffix, const std::vector<std::uint8_t>& content) const;

  FileSystem& files_;
  const TopicPartitionId id_;
  const std::uint64_t number_;
  const LogConfig config_;
  const bool may_borrow_;
  LogSegment segment_;
  std::shared_ptr<File> log_;
  std::vector<std::uint8_t> buffer_;
  std::uint64_t written_ = 0;
};

}  // namespace millrace::storage
