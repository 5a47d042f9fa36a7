#pragma once

#include <memory>
#include <string>
#include <vector>

#include "storage/writer/directory_writer.h"

namespace millrace::bench {

/// Logs in one directory, all of them written to before each commit round. The caller's thread;
/// whatever fails ends the program with a sentence.
class ManyLogs {
 public:
  /// Requires: `directory` exists.
  ManyLogs(std::string directory, std::size_t count);

  /// kWriteBytes to the page cache for every log.
  void append();
  /// Makes durable what was appended, by the writer's round.
  void round(const storage::RunAll& run_all);
  /// As much to every file as append(), past the writer: what sync_each() makes durable.
  void append_past_writer();
  /// fdatasync of each file.
  void sync_each(const storage::RunAll& run_all);
  /// Behind the rounds in a node; between measurements here.
  void checkpoint(const storage::RunAll& run_all);
  [[nodiscard]] bool wants_checkpoint() const { return writer_->wants_checkpoint(); }

  static constexpr std::size_t kWriteBytes = 4096;

 private:
  struct Log {
    TopicPartitionId id;
    std::shared_ptr<storage::SegmentFiles> segment;
    std::uint64_t position = 0;
    std::int64_t end = 0;
  };

  std::unique_ptr<storage::FileSystem> files_;
  std::unique_ptr<storage::DirectoryWriter> writer_;
  std::vector<Log> logs_;
  SharedBytes bytes_ = SharedBytes::own(std::vector<std::uint8_t>(kWriteBytes, 'x'));
};

}  // namespace millrace::bench
