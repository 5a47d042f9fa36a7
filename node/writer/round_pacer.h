#pragma once

#include <chrono>
#include <cstdint>

#include "base/clock.h"
#include "base/recent_rate.h"
#include "storage/directory_writer.h"

namespace millrace::node {

/// Spaces commit rounds while appends take much of a volume's bandwidth. A cloud volume limits
/// operations as well as bytes. Rounds that follow each other without a pause use up the
/// operations, and then every sync waits in the volume's queue.
///
/// Owner: a WriterThread, in its turns. Has no clock of its own.
class RoundPacer {
 public:
  /// Appends above this share of the capacity would take more than half of it if they all went
  /// through the journal.
  static constexpr double kScarceAboveShare = 0.25;
  /// Each sync of a round delays the next round by the time that the volume needs for this many
  /// bytes. gp3 allows one operation for 42 kB of its base bandwidth, and a sync takes about two.
  static constexpr double kBytesPerSync = 96 << 10;
  /// The longest pause, whatever the capacity is set to.
  static constexpr Duration kPauseMax = std::chrono::milliseconds(20);

  /// Takes the writer's counters after each attempt to begin a round. `capacity` is in
  /// bytes a second, and 0 if it is unknown.
  void observe(const storage::WriterCounters& counters, std::uint64_t capacity, MonotonicTime now);
  [[nodiscard]] bool is_bandwidth_scarce() const { return is_scarce_; }
  /// Returns how long the next round still has to wait.
  [[nodiscard]] Duration pause(MonotonicTime now) const;

 private:
  RecentRate append_rate_{std::chrono::seconds(1)};
  bool is_scarce_ = false;
  std::uint64_t syncs_ = 0;
  MonotonicTime next_round_at_;
};

}  // namespace millrace::node
