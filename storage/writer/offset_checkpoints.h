#pragma once

#include <set>
#include <string>
#include <utility>

#include "storage/writer/writer_log.h"

namespace millrace::storage {

/// Writes the three files of a log directory that have an offset for each log: recovery points, log
/// starts and high watermarks (docs/formats/log_directory.md). Every write blocks until it is
/// durable. Owner: the DirectoryWriter.
///
/// Invariant: a log never inherits the high watermark of an earlier replica of its partition.
class OffsetCheckpoints {
 public:
  OffsetCheckpoints(FileSystem& files, std::string directory, WriterLogs& logs)
      : files_(files), directory_(std::move(directory)), logs_(logs) {}

  Status on_log_added(const TopicPartitionId& id) {
    return removed_.contains(id) ? write_high_watermarks() : Status();
  }
  void on_log_removed(const TopicPartitionId& id) { removed_.insert(id); }
  /// Skips the high watermarks if none has changed.
  Status write_all();
  Status write_high_watermarks();

 private:
  FileSystem& files_;
  const std::string directory_;
  WriterLogs& logs_;
  std::set<TopicPartitionId> removed_;  // logs that the file of high watermarks may still name
};

}  // namespace millrace::storage
