#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "storage/file_system.h"
#include "storage/log_config.h"
#include "storage/log_segment.h"

namespace millrace::storage {

/// The files of a segment, by the ends of their names; `.log` is the one that is renamed last.
inline constexpr const char* kSegmentSuffixes[] = {".sum", ".index", ".timeindex", ".log"};
/// In the order in which files are removed: a crash must not leave records without their checksums,
/// which would be damage.
inline constexpr const char* kRemovalOrder[] = {".log", ".index", ".timeindex", ".sum"};

/// `.log` and so on of compaction `number` of a log, until they take the place of what they are
/// made of.
std::string compacted_suffix(std::string_view suffix, std::uint64_t number);
inline constexpr std::string_view kCompactedMark = ".compacted-";

/// Writes a segment anew under another name, batch by batch. Used once, by one thread.
class SegmentRewrite {
 public:
  /// With `may_borrow` a write that finds the disk full takes its space from the reserve.
  SegmentRewrite(FileSystem& files, const TopicPartitionId& id, std::string directory, Offset base,
                 std::uint64_t number, const LogConfig& config, bool may_borrow = false);

  /// Requires: offsets grow.
  Status add(const kafka::BatchHeader& header, ByteView batch);
  /// Writes what is left and makes all files and their names durable. `end` is that of the last
  /// segment that this one stands for.
  Result<LogSegment> finish(Offset end);
  /// Takes its files away.
  void discard();

  /// Whether a whole segment of so many bytes may follow, which ends at `end` and has this index:
  /// positions, offsets and indexes have limits. Where retention deletes by time, segments that are
  /// further apart than segment.ms stay apart: the newest record would keep the oldest.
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
