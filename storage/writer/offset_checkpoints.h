#pragma once

#include <optional>
#include <string>
#include <utility>

#include "storage/checkpoint_file.h"
#include "storage/writer/writer_log.h"

namespace millrace::storage {

/// New contents for the three files of a log directory that have an offset for each log
/// (docs/formats/log_directory.md). A file without new content stays as it is.
struct OffsetFiles {
  std::string directory;
  std::optional<PartitionOffsets> recovery_points = std::nullopt;
  std::optional<PartitionOffsets> log_starts = std::nullopt;
  std::optional<PartitionOffsets> high_watermarks = std::nullopt;

  /// Blocks until the files are durable. Any thread.
  [[nodiscard]] Status write(FileSystem& files) const;
};

/// Decides what the OffsetFiles hold. At most one OffsetFiles is being written at a time, and no
/// log is removed meanwhile. Owner: the DirectoryWriter.
///
/// Invariant: the files never hold more than WriterLog::checkpointed_end and
/// WriterLog::stored_high_watermark, once the result of lowered() is written.
class OffsetCheckpoints {
 public:
  OffsetCheckpoints(std::string directory, WriterLogs& logs)
      : directory_(std::move(directory)), logs_(logs) {}

  /// The log's start stays in its file until the journal has the removal: a crash before that
  /// leaves the log, whose deleted records would look like lost ones.
  void on_log_removed(const TopicPartitionId& id, const WriterLog& log);
  void on_removal_recorded(const TopicPartitionId& id) { starts_of_removed_logs_.erase(id); }
  /// The contents for a checkpoint that begins now, to be written after its syncs.
  OffsetFiles for_checkpoint();

  /// The log is about to end at `end`.
  void lower_recovery_point(WriterLog& log, Offset end);
  void lower_high_watermark(const WriterLog& log, Offset end);
  /// The files that have to be written before these logs become shorter.
  OffsetFiles lowered();

  void on_written(const OffsetFiles& written);

 private:
  PartitionOffsets take_high_watermarks();

  const std::string directory_;
  WriterLogs& logs_;
  PartitionOffsets starts_of_removed_logs_;
  bool names_removed_logs_ = false;  // whether the file of high watermarks may still name them
  bool must_write_recovery_points_ = false;
  bool must_write_high_watermarks_ = false;
};

}  // namespace millrace::storage
