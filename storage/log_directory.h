#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/random.h"
#include "base/result.h"
#include "storage/checkpoint_file.h"
#include "storage/clean_shutdown.h"
#include "storage/file_system.h"
#include "storage/writer/directory_writer.h"
#include "storage/writer/journal.h"

namespace millrace::storage {

/// The file whose lock keeps other processes out of a log directory. Nothing reads its content.
inline constexpr const char* kLockFile = "/.lock";

/// The directory that `path` of a configuration means. The first release took the bytes of the
/// file as they were: where only the name in ISO 8859-1 exists, that is it.
std::string configured_directory(FileSystem& files, const std::string& path);

/// The error of a directory that Apache Kafka has written.
Error directory_of_kafka(const std::string& path);

/// Whose directory it is; `meta.properties` in Kafka's format.
struct DirectoryIdentity {
  std::string cluster_id;
  NodeId node_id;
  DirectoryId directory_id;
  friend bool operator==(const DirectoryIdentity&, const DirectoryIdentity&) = default;
};

/// What is known of one partition's directory when its log directory is opened.
struct FoundPartition {
  TopicPartitionId id;
  std::string topic;
  std::string path;
  std::optional<Offset> recovery_point;
  std::optional<Offset> recorded_end;
  std::optional<Offset> log_start;
  std::optional<Offset> high_watermark = std::nullopt;
  CompactionMarks compaction{};  // that the journal knows of
};

/// A partition that the metadata assigns to this directory.
struct AssignedPartition {
  TopicPartitionId id;
  std::string topic;
  std::int64_t created_at;  // metadata offset of its creation

  /// `<topic>-<partition>`
  [[nodiscard]] std::string directory_name() const;
};

/// What materialise() found and made.
struct Materialised {
  std::vector<AssignedPartition> created;  // new directories, durable
  std::vector<AssignedPartition> lost;     // older than the materialised offset, and not there
  std::vector<std::string> strays;         // paths of what is assigned here no more
};

/// One of the directories in log.dirs: its lock, its identity, and which partitions are in it.
/// Layout: docs/formats/log_directory.md. Every call blocks; one thread at a time.
///
/// Invariant: everything below materialised_offset() that was assigned here had a synced directory,
/// here or on the disk that this one took the place of: without one it is lost, never new.
class LogDirectory {
 public:
  /// Writes meta.properties durably into an empty or missing directory. `prepared` names what the
  /// caller put there as a part of this formation. Errors: as check_unformatted.
  static Status format(FileSystem& files, const std::string& path,
                       const DirectoryIdentity& identity,
                       const std::vector<std::string>& prepared = {});

  /// Whether format() would take the directory; changes nothing. Errors: kAlreadyExists when it is
  /// formatted already, kInvalidArgument when it holds something else.
  static Status check_unformatted(FileSystem& files, const std::string& path,
                                  const std::vector<std::string>& prepared = {});

  /// Keeps every other process out. Requires: the directory exists. Errors: kLocked, with the
  /// sentence for the user.
  static Result<std::unique_ptr<DirectoryLock>> lock(FileSystem& files, const std::string& path);

  /// The identity in meta.properties; nothing when the directory is not formatted.
  static Result<std::optional<DirectoryIdentity>> identity_of(FileSystem& files,
                                                              const std::string& path);

  /// Locks a formatted directory, redoes its journal and lists its partitions.
  ///
  /// Errors: kLocked (another process has it), kNotFound (not formatted), kCorrupt
  /// (meta.properties), kInvalidArgument (of another cluster or node: nothing is touched), kIo.
  static Result<std::unique_ptr<LogDirectory>> open(FileSystem& files, const std::string& path,
                                                    const std::string& cluster_id, NodeId node_id,
                                                    const RunAll& run_all = run_in_order);

  [[nodiscard]] const std::string& path() const { return path_; }
  [[nodiscard]] const DirectoryIdentity& identity() const { return identity_; }
  [[nodiscard]] const std::vector<FoundPartition>& found() const { return found_; }
  /// Set when the journal has a damaged record among good ones: say it loudly.
  [[nodiscard]] const std::optional<std::string>& journal_damage() const { return journal_damage_; }
  /// -1 before the first materialise().
  [[nodiscard]] std::int64_t materialised_offset() const { return materialised_offset_; }
  /// Paths of partition.metadata files that do not say whose directory they are in: the partition
  /// counts as lost, and nothing in its directory is touched.
  [[nodiscard]] const std::vector<std::string>& unreadable() const { return unreadable_; }
  /// Why no high watermark is known, when their file cannot be read: each log begins with its
  /// start.
  [[nodiscard]] const std::optional<std::string>& high_watermark_fault() const {
    return high_watermark_fault_;
  }
  /// Whether the last process ended in order.
  [[nodiscard]] bool was_clean() const { return was_clean_; }
  /// Whether it also ended with a complete checkpoint. The journal is not read then.
  [[nodiscard]] bool was_checkpointed() const { return was_checkpointed_; }
  /// Whether acknowledged records may be lost if the journal is corrupt.
  [[nodiscard]] bool needs_journal() const { return !was_clean_ || was_journaled_; }

  /// Makes sure that each assigned partition has its directory, and notes that this is so up to
  /// metadata offset `upto`. Directories of partitions that are not assigned are renamed to
  /// `*.stray` and kept.
  Result<Materialised> materialise(const std::vector<AssignedPartition>& assigned,
                                   std::int64_t upto);

  /// Creates the directories of new partitions durably, without moving the materialised offset.
  Status create_partitions(const std::vector<AssignedPartition>& partitions,
                           const RunAll& run_all = run_in_order);
  /// Makes the materialised offset durable. Requires: everything assigned up to it exists, or is to
  /// count as lost.
  Status note_upto(std::int64_t upto);

  /// Renames each directory to `<name>.<id>-delete` durably, with one sync for all;
  /// remove_deleted() frees their space. A failure for one does not keep the others from going.
  Status delete_partitions(const std::vector<TopicPartitionId>& ids);
  Status remove_deleted();

  /// A fresh journal for the writer, after every log was recovered: first makes the ends, starts
  /// and high watermarks of the logs durable in the checkpoint files, then empties the journal that
  /// held them.
  Result<Journal> create_journal(std::uint64_t bytes, const std::vector<OpenLog>& logs);

  /// Notes that all logs are closed and synced, until the next create_journal().
  Status mark_clean(CleanShutdown kind = CleanShutdown::kIncomplete);

 private:
  LogDirectory(FileSystem& files, std::string path) : files_(files), path_(std::move(path)) {}

  Status read_materialised_offset();
  Status list_partitions();
  Status read_checkpoints();
  [[nodiscard]] Result<PartitionOffsets> read_offsets(const std::string& name) const;
  [[nodiscard]] Result<PartitionOffsets> own_offsets(const std::string& name,
                                                     const std::vector<NamedOffset>& named) const;
  [[nodiscard]] Result<std::optional<TimestampMs>> modified_at(const std::string& path) const;
  Status read_high_watermarks();
  Status redo_journal(const RunAll& run_all);
  Status forget_clean_end();

  FileSystem& files_;
  std::string path_;
  std::unique_ptr<DirectoryLock> lock_;
  DirectoryIdentity identity_;
  std::vector<FoundPartition> found_;
  std::map<TopicPartitionId, std::string> directories_;  // partition -> path
  std::optional<std::string> journal_damage_;
  std::optional<std::string> high_watermark_fault_;
  std::vector<std::string> unreadable_;
  std::int64_t materialised_offset_ = -1;
  bool was_clean_ = false;
  bool was_checkpointed_ = false;
  bool was_journaled_ = false;
};

}  // namespace millrace::storage
