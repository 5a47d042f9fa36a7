#include "node/metadata_log/snapshot_store.h"

#include <algorithm>
#include <array>

#include "storage/whole_file.h"

namespace millrace::node {

raft::LogPosition position_of(const SnapshotId& id) {
  return {raft::Term(id.epoch.value()), id.end};
}
SnapshotId id_of(const raft::LogPosition& position) {
  return {position.end, LeaderEpoch(position.term.value())};
}

std::string SnapshotStore::path(const SnapshotId& id) const {
  return directory_ + "/" + id.file_name();
}
std::string SnapshotStore::incoming_path() const {
  return directory_ + "/incoming-snapshot";
}

Result<SnapshotStore::Found> SnapshotStore::find(Offset log_start) {
  RETURN_IF_ERROR(remove_leftovers());
  ASSIGN_OR_RETURN(const auto ids, list_snapshots(files_, directory_));
  Found found;
  for (const auto& id : ids) {
    if (id.end < log_start) continue;
    auto snapshot = read_snapshot(files_, directory_, id);
    if (!snapshot && snapshot.error().code != ErrorCode::kCorrupt) return fail(snapshot.error());
    found.any_damaged = found.any_damaged || !snapshot;
    if (!snapshot) continue;  // another one, or the leader, has the same
    ids_.push_back(id);
    found.newest = std::move(*snapshot);
  }
  return found;
}

/// A snapshot that came in, and one that was being written.
Status SnapshotStore::remove_leftovers() {
  RETURN_IF_ERROR(storage::remove_if_there(files_, incoming_path()));
  ASSIGN_OR_RETURN(const auto names, files_.list(directory_));
  for (const auto& name : names) {
    if (name.ends_with(".checkpoint.tmp"))
      RETURN_IF_ERROR(files_.remove_file(directory_ + "/" + name));
  }
  return {};
}

Status SnapshotStore::write(const SnapshotId& id, const Snapshot& snapshot, TimestampMs now) {
  RETURN_IF_ERROR(write_snapshot(files_, directory_, id, snapshot, now));
  ids_.push_back(id);
  return {};
}

Status SnapshotStore::keep_newest(std::size_t count) {
  while (ids_.size() > count) {
    RETURN_IF_ERROR(storage::remove_if_there(files_, path(ids_.front())));
    ids_.erase(ids_.begin());
  }
  return {};
}

Status SnapshotStore::keep(const raft::SaveChunk& chunk) {
  if (chunk.position == 0) {
    ASSIGN_OR_RETURN(incoming_, files_.open(incoming_path(), storage::OpenMode::kCreateReadWrite));
    RETURN_IF_ERROR(incoming_->truncate(0));
  }
  const std::array<ByteView, 1> pieces{chunk.bytes.view()};
  return incoming_->write_at(chunk.position, pieces);
}

Result<std::optional<Snapshot>> SnapshotStore::complete(const SnapshotId& id,
                                                        RollbackGuard& guard) {
  RETURN_IF_ERROR(incoming_->sync());
  auto snapshot = read_snapshot_file(files_, incoming_path(), id);
  if (!snapshot && snapshot.error().code != ErrorCode::kCorrupt) return fail(snapshot.error());
  if (!snapshot) {
    RETURN_IF_ERROR(storage::remove_if_there(files_, incoming_path()));
    incoming_.reset();
    return std::optional<Snapshot>();
  }
  RETURN_IF_ERROR(guard.stamp_for_level(snapshot->image->version_level()));
  RETURN_IF_ERROR(files_.rename(incoming_path(), path(id)));
  ids_.push_back(id);
  incoming_.reset();
  return std::optional(std::move(*snapshot));
}

/// What rotted since it was written would be sent again and again: whoever gets it drops it.
Result<raft::ChunkRead> SnapshotStore::read(const raft::ReadChunk& request) const {
  raft::ChunkRead read{request.follower, request.id, request.position, false, {}, false};
  if (request.position == 0) {
    const auto whole = read_snapshot(files_, directory_, id_of(request.id));
    if (!whole && whole.error().code != ErrorCode::kNotFound) return fail(whole.error());
  }
  const auto file = files_.open(path(id_of(request.id)), storage::OpenMode::kRead);
  if (!file && file.error().code == ErrorCode::kNotFound) return read;
  if (!file) return fail(file.error());
  ASSIGN_OR_RETURN(const auto size, (*file)->size());
  if (request.position > size) return read;
  std::vector<std::uint8_t> bytes(
      std::min<std::uint64_t>(request.bytes_max, size - request.position));
  ASSIGN_OR_RETURN(const auto got, (*file)->read_at(request.position, bytes));
  bytes.resize(got);
  read.found = true;
  read.bytes = SharedBytes::own(std::move(bytes));
  read.last = request.position + got == size;
  return read;
}

}  // namespace millrace::node
