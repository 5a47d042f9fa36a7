#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "base/clock.h"
#include "base/executor.h"
#include "storage/file_system.h"

namespace millrace::node {

/// Writes and syncs one byte while the log directory has no commit rounds. An idle node thereby
/// notices a hung volume before the next record arrives, and can show the other nodes that its own
/// disk works. The byte goes into the directory's lock file, whose content nothing reads.
///
/// Owner: the DiskMonitor, on the metadata loop. One probe at most runs on `pool`.
class DiskProbe {
 public:
  /// The time between the last round or probe and the next probe.
  static constexpr Duration kInterval = std::chrono::milliseconds(500);

  /// `clock` and `files` outlive the tasks of `pool`.
  DiskProbe(const Clock& clock, storage::FileSystem& files, Executor& pool, std::string path)
      : clock_(clock), files_(files), pool_(pool), path_(std::move(path)) {}

  /// Starts a probe if one is due. `rounds` counts the commit rounds that have ended. Returns the
  /// duration of the last probe, or of the running one if that is longer; 0 after a round.
  std::chrono::microseconds tick(std::uint64_t rounds);

 private:
  struct Running {
    MonotonicTime began_at;
    std::atomic<std::int64_t> duration{-1};  // in ticks of Duration, once the probe has ended
  };

  void start(MonotonicTime now);

  const Clock& clock_;
  storage::FileSystem& files_;
  Executor& pool_;
  const std::string path_;
  std::shared_ptr<Running> running_;
  std::uint64_t rounds_ = 0;
  Duration last_duration_{0};
  MonotonicTime next_probe_at_;
};

}  // namespace millrace::node
