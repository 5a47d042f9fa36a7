#pragma once

#include <absl/functional/any_invocable.h>

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <vector>

#include "base/settings/settings.h"
#include "broker/shard_message.h"
#include "controller/metadata/image.h"
#include "node/loops/io_pool.h"
#include "node/partitions/recover_logs.h"
#include "storage/log_directory.h"
#include "storage/writer/space_reserve.h"

namespace millrace::node {

/// Logs by the shard that owns them.
using LogsByShard = std::vector<std::vector<broker::OpenedLog>>;

/// What came of making new partitions.
struct NewLogs {
  LogsByShard logs;
  /// False: for some there is no space. They are offline; try again.
  bool is_complete = true;
  /// The writer has to know these before the shards get the logs.
  std::vector<storage::OpenLog> open = {};
};

/// Keeps the partition directories of one log directory in step with the metadata: opens what
/// exists at start, makes new ones before their image is published, removes what was let go.
///
/// Owner: the assembly. open_all() comes first, on one thread; from then on everything runs on the
/// directory's own thread for this work, so that no append waits for it.
class PartitionStore {
 public:
  struct Options {
    NodeId node_id;
    std::size_t shard_count = 1;
    const Settings* settings = nullptr;  // of the node; outlives the store
    std::uint64_t journal_bytes = 0;
  };
  /// What start-up gets from the directory.
  struct Opened {
    LogsByShard logs;
    std::unique_ptr<storage::DirectoryWriter> writer;
    std::size_t log_count = 0;
    std::size_t lost = 0;  // partitions whose directory has vanished
    /// Of partitions that other nodes have too: replicas that lack records which they acknowledged,
    /// because their directory has vanished or their log is damaged. To be told before this node
    /// may lead. What nobody else has stays offline, or is served up to the damage; it is among
    /// these only on a new disk, so that an unclean election can let it start empty.
    std::vector<TopicPartitionId> incomplete;
  };

  PartitionStore(storage::FileSystem& files, std::unique_ptr<storage::LogDirectory> directory,
                 const Clock& clock, IoPool& pool, Options options);

  /// Before open_all(), in a life that began with `image`. A directory that has never been used
  /// takes the place of another if anything is assigned to it already: that is lost then, not new.
  Status expect_all(const controller::MetadataImage& image);
  /// Materialises and recovers everything that the image assigns to this node.
  Result<Opened> open_all(const controller::MetadataImage& image,
                          absl::AnyInvocable<void(std::size_t done, std::size_t all)> progress);

  /// Makes what `image` has that was placed here at metadata offset `from` or later, and what
  /// earlier calls had no space for. The shards have seen `published`. What fails is logged and
  /// left out: such a partition is offline, without space until a later call finds some, else until
  /// the next start. Nothing while a directory is still to go, of a deleted topic with this name or
  /// of a replica that left and is to come back: try again after delete_partitions().
  std::optional<NewLogs> create_new(const controller::MetadataImage& image,
                                    const controller::MetadataImage& published, Offset from);

  /// Any thread.
  [[nodiscard]] NewLogs no_new_logs() const { return {LogsByShard(options_.shard_count)}; }

  /// The cluster knows what this replica has lost: create_new() may make the vanished directories
  /// of partitions that other nodes have too, to be filled from there. Not before, or the next
  /// start would take an empty log for a complete one.
  void allow_rebuild();

  /// The owner has destroyed its log, and a call of delete_partitions() will name it.
  void note_released(const TopicPartitionId& id) { released_.insert(id); }
  /// The directories go, their space in the background. Requires: the writer has returned these
  /// from take_removed_logs().
  void delete_partitions(const std::vector<TopicPartitionId>& ids);

  /// After the last operation: the next start need not doubt the logs.
  Status mark_clean(storage::CleanShutdown kind) { return directory_->mark_clean(kind); }

  /// The space that the last life has kept for this start may be used; open_all() keeps some for
  /// the next one.
  Status release_reserve() { return storage::release_space(files_, directory_->path()); }

  [[nodiscard]] const storage::LogDirectory& directory() const { return *directory_; }

 private:
  std::vector<LogToRecover> to_recover(const controller::MetadataImage& image,
                                       const std::vector<storage::AssignedPartition>& partitions);
  LogsByShard by_shard(std::vector<RecoveredLog> logs) const;
  std::vector<storage::AssignedPartition> missing(const controller::MetadataImage& image,
                                                  Offset from) const;
  Status reserve_space();
  Result<std::vector<RecoveredLog>> make(const controller::MetadataImage& image,
                                         const std::vector<storage::AssignedPartition>& partitions);
  bool note_failure(const Error& error, std::size_t count, Offset from);
  [[nodiscard]] bool is_name_taken(const storage::AssignedPartition& partition) const;
  [[nodiscard]] bool is_leaving(const controller::MetadataImage& published,
                                const storage::AssignedPartition& partition) const;
  void remove_deleted_later();

  storage::FileSystem& files_;
  const std::unique_ptr<storage::LogDirectory> directory_;
  const Clock& clock_;
  IoPool& pool_;
  const Options options_;
  bool creation_failed_ = false;          // the materialised offset must not move on in this life
  std::optional<Offset> no_space_since_;  // partitions from here on may lack directories
  std::set<TopicPartitionId> vanished_;   // that other nodes can fill again
  bool may_rebuild_ = false;
  std::map<std::string, TopicPartitionId> names_;  // directories that exist
  std::multiset<TopicPartitionId> released_;       // and not deleted yet
  struct Removal;
  const std::shared_ptr<Removal> removal_;
};

}  // namespace millrace::node
