#pragma once

#include <chrono>
#include <cstdint>

#include "base/clock.h"
#include "base/recent_rate.h"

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
  /// For each sync of a round, the next round begins later by the time that the volume needs for
  /// this many bytes. gp3 allows one operation for 42 kB of its base bandwidth, and a sync takes
  /// about two.
  static constexpr double kBytesPerSync = 96 << 10;
  /// The longest required time from the start of one round to the start of the next.
  static constexpr Duration kIntervalMax = std::chrono::milliseconds(20);

  /// `bytes_written` is the writer's total. `capacity` is in bytes a second, or 0 if unknown.
  void observe_appends(std::uint64_t bytes_written, std::uint64_t capacity, MonotonicTime now);
  [[nodiscard]] bool is_bandwidth_scarce() const;
  /// `total_syncs` is the writer's total, including the syncs of this round.
  void on_round_begun(std::uint64_t total_syncs, MonotonicTime now);
  /// Returns the share of the volume's operations that `syncs` in `time` take; 0 if the capacity is
  /// unknown.
  [[nodiscard]] double operations_share(std::uint64_t syncs, Duration time) const;
  [[nodiscard]] Duration time_until_next_round(MonotonicTime now) const;

 private:
  RecentRate append_rate_{std::chrono::seconds(1)};
  double capacity_ = 0;
  std::uint64_t total_syncs_ = 0;
  MonotonicTime next_round_at_;
};

}  // namespace millrace::node
