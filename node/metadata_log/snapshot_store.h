#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "node/metadata_log/rollback_guard.h"
#include "node/metadata_log/snapshot_file.h"
#include "raft/output.h"

namespace millrace::node {

raft::LogPosition position_of(const SnapshotId& id);
SnapshotId id_of(const raft::LogPosition& position);

/// The snapshots of one replica of the quorum, and the one that comes in piece by piece. Owned by
/// one thread; every call blocks. After an error other than kNoSpace nothing is known of what is on
/// disk.
class SnapshotStore {
 public:
  /// Requires: `directory` exists.
  SnapshotStore(storage::FileSystem& files, std::string directory)
      : files_(files), directory_(std::move(directory)) {}

  struct Found {
    std::optional<Snapshot> newest;
    bool any_damaged = false;
  };
  /// Removes what a crash interrupted, and learns which are whole and lead up to a log that begins
  /// at `log_start`. Called once, before everything else.
  Result<Found> find(Offset log_start);

  [[nodiscard]] bool empty() const { return ids_.empty(); }
  // Require: there is one.
  [[nodiscard]] const SnapshotId& oldest() const { return ids_.front(); }
  [[nodiscard]] const SnapshotId& newest() const { return ids_.back(); }

  /// Durable when it returns success. Requires: `id` is newer than all.
  Status write(const SnapshotId& id, const Snapshot& snapshot, TimestampMs now);
  /// Removes the others; may be called again after an error.
  Status keep_newest(std::size_t count);

  /// Keeps one piece of a snapshot that comes in; position 0 begins anew.
  Status keep(const raft::SaveChunk& chunk);
  /// All pieces are there. The snapshot is the newest from now on, and durable with the directory's
  /// next sync; nothing when it is not whole: it is dropped then. After kNoSpace the last piece may
  /// be kept and this be called again.
  Result<std::optional<Snapshot>> complete(const SnapshotId& id, RollbackGuard& guard);

  /// A piece for another replica. Before the first the whole is checked. Errors: kCorrupt, kIo.
  [[nodiscard]] Result<raft::ChunkRead> read(const raft::ReadChunk& request) const;

 private:
  Status remove_leftovers();
  [[nodiscard]] std::string path(const SnapshotId& id) const;
  [[nodiscard]] std::string incoming_path() const;

  storage::FileSystem& files_;
  const std::string directory_;
  std::vector<SnapshotId> ids_;  // oldest first
  std::shared_ptr<storage::File> incoming_;
};

}  // namespace millrace::node
