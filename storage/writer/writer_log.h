#pragma once

#include <absl/container/flat_hash_map.h>

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "storage/write_op.h"
#include "storage/writer/journal.h"

namespace millrace::storage {

struct WriterSegment {
  std::shared_ptr<SegmentFiles> files;
  std::vector<SumEntry> unsaved_sums;  // checksums that are not in their file yet
  std::uint64_t write_back_to = 0;     // where the next write-back begins
  std::uint64_t written_to = 0;
  bool unsynced = false;                   // written since the last checkpoint
  std::optional<std::uint64_t> sealed_at;  // index files wait for the checkpoint
};

struct PendingRestart {
  RestartOp op;
  JournalRestart record;
};

/// What the DirectoryWriter, its owner, knows of one log.
struct WriterLog {
  std::string directory;
  std::uint32_t generation_min = 0;
  Offset written_end;
  Offset durable_end;
  Offset log_start;
  Offset checkpointed_end;  // the recovery-point file has at most this value
  Offset high_watermark;
  Offset stored_high_watermark;  // the file has at most this value
  std::uint64_t restarts = 0;    // the number of the last one
  std::map<Offset, WriterSegment> segments;
  bool directory_unsynced = false;  // since the last checkpoint
  // For the next round:
  JournalRecord pending;
  std::uint64_t pending_bytes = 0;
  bool new_files = false;  // whose names are not durable yet
  bool flushing = false;   // the next round syncs all segments that need it
  /// Only a flush makes these changes durable: appends with memory durability, and the truncation
  /// of a failed write.
  bool has_memory_writes = false;
  LogRef ref;
  std::vector<Offset> dirty;  // segments with bytes that a round has to make durable
  std::vector<DeleteSegmentsOp> deletions;
  std::string urgent_snapshot;  // of the last deletion that has one
  std::vector<ReplaceSegmentsOp> replacements;
  std::optional<TruncateOp> truncation;
  std::optional<PendingRestart> restart;
  bool restarting = false;  // until its files have changed, nothing else is done for the log

  /// Whether the next round makes the log shorter. The log takes no appends meanwhile.
  [[nodiscard]] bool is_shrinking() const { return truncation || restart; }
  /// Adds the segment if it is new, and opens its file if that is not open.
  Result<WriterSegment*> open_segment(FileSystem& file_system,
                                      const std::shared_ptr<SegmentFiles>& files);
  /// Queues the truncation for the next round, and drops the truncated bytes from that round.
  void queue_truncation(TruncateOp op);
  /// Queues the restart in the place of all other work for the next round. `restarts_on_disk` is
  /// the number of the last restart that the log's directory records.
  void queue_restart(RestartOp op, std::uint64_t restarts_on_disk);
};

/// The logs of a DirectoryWriter, in the order of their ids. Every append looks one up, which in a
/// tree of thousands would miss the cache a dozen times.
class WriterLogs {
 public:
  WriterLogs() = default;
  WriterLogs(const WriterLogs&) = delete;
  WriterLogs& operator=(const WriterLogs&) = delete;

  /// Replaces a log with the same id.
  void add(const TopicPartitionId& id, WriterLog log);
  /// Requires: the log exists.
  WriterLog take(const TopicPartitionId& id);
  /// Returns null for an unknown id.
  [[nodiscard]] WriterLog* find(const TopicPartitionId& id);
  /// Requires: the log exists.
  [[nodiscard]] WriterLog& at(const TopicPartitionId& id) { return *by_id_.at(id); }
  [[nodiscard]] const WriterLog& at(const TopicPartitionId& id) const { return *by_id_.at(id); }

  [[nodiscard]] auto begin() { return logs_.begin(); }
  [[nodiscard]] auto end() { return logs_.end(); }

 private:
  std::map<TopicPartitionId, WriterLog> logs_;
  absl::flat_hash_map<TopicPartitionId, WriterLog*> by_id_;  // never iterated
};

struct DeferredFile {
  std::vector<std::uint8_t> content;
  bool is_index_tail = false;     // see join_index_file()
  bool is_in_checkpoint = false;  // a copy of a file that the running checkpoint writes
};
/// Small files by their paths, which the next checkpoint writes.
using DeferredFiles = std::map<std::string, DeferredFile>;

/// Removes the files in `directory` from `files`, and returns them.
DeferredFiles extract_directory(DeferredFiles& files, const std::string& directory);

}  // namespace millrace::storage
