#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "storage/steps.h"
#include "storage/writer/writer_log.h"

namespace millrace::storage {

/// Urgent snapshots that one commit round writes for logs that have no appends in it. The
/// deletions of further such logs wait for a later round.
inline constexpr std::size_t kUrgentSnapshotsPerRoundMax = 8;

/// The producer snapshots that a commit round makes durable before it records new log starts
/// (DeleteSegmentsOp::urgent_snapshot). Owner: that round.
class UrgentSnapshots {
 public:
  void add(std::string path, std::vector<std::uint8_t> content) {
    snapshots_.push_back({std::move(path), std::move(content)});
  }
  [[nodiscard]] std::size_t size() const { return snapshots_.size(); }

  /// Blocks. On a full disk it borrows from the space reserve of `directory`. A used-up reserve is
  /// no error: the deletion goes on, as it frees space, and a checkpoint writes the snapshot.
  Status write(FileSystem& files, const std::string& directory, const RunAll& run_all);
  [[nodiscard]] bool has_borrowed_space() const { return has_borrowed_space_; }
  /// Removes the snapshots that are durable now.
  void erase_written(DeferredFiles& deferred) const;

 private:
  struct Snapshot {
    std::string path;
    std::vector<std::uint8_t> content;
    bool is_written = false;
  };

  static Status write_one(FileSystem& files, Snapshot& snapshot);

  std::vector<Snapshot> snapshots_;
  bool has_borrowed_space_ = false;
};

}  // namespace millrace::storage
