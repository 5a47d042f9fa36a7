#pragma once

#include <array>
#include <chrono>
#include <cstdint>
#include <optional>

#include "base/clock.h"

namespace millrace::node {

/// Measures how long the commit rounds of a log directory take, beyond the time that their size
/// explains. One slow round among fast ones has no effect. A value without a clock.
class SyncMeter {
 public:
  /// Every healthy disk writes faster than this, so a large round does not count as slow.
  static constexpr double kBytesPerSecondMin = 20e6;
  /// A running round that is overdue by this much determines the result by itself.
  static constexpr Duration kStall = std::chrono::seconds(1);
  /// Older rounds are ignored.
  static constexpr Duration kAgeMax = std::chrono::seconds(30);

  /// The time that a working disk may need to write so many bytes.
  static Duration allowance_for(std::uint64_t bytes) {
    return std::chrono::duration_cast<Duration>(
        std::chrono::duration<double>(static_cast<double>(bytes) / kBytesPerSecondMin));
  }

  /// `bytes_written` is the directory's total since startup.
  void begin_round(std::uint64_t bytes_written, MonotonicTime now);
  void end_round(MonotonicTime now);
  /// Returns the time of the fastest of the last three rounds; 0 if it is unknown.
  [[nodiscard]] std::chrono::microseconds sync_time(MonotonicTime now) const;
  /// Returns the time of the slowest of the last three rounds and the running one; 0 if it is
  /// unknown.
  [[nodiscard]] Duration slowest_time(MonotonicTime now) const;

 private:
  std::uint64_t bytes_written_ = 0;
  std::optional<MonotonicTime> due_at_;  // when the running round should end, given its size
  std::array<Duration, 3> last_{};       // newest first
  std::optional<MonotonicTime> ended_at_;
};

}  // namespace millrace::node
