#pragma once

#include <array>
#include <chrono>
#include <cstdint>
#include <optional>

#include "base/clock.h"

namespace millrace::node {

/// How long the commit rounds of a log directory take, beyond what their bytes explain. One slow
/// round among fast ones does not show. A value without a clock.
class SyncMeter {
 public:
  /// Every working disk writes faster: a large round is not a slow one.
  static constexpr double kBytesPerSecondMin = 20e6;
  /// A round that is out for so long counts alone.
  static constexpr Duration kStall = std::chrono::seconds(1);
  /// Older rounds tell nothing of the disk.
  static constexpr Duration kAgeMax = std::chrono::seconds(30);

  /// The time that a working disk may need to write so many bytes.
  static Duration allowance_for(std::uint64_t bytes) {
    return std::chrono::duration_cast<Duration>(
        std::chrono::duration<double>(static_cast<double>(bytes) / kBytesPerSecondMin));
  }

  /// `bytes_written`: of the directory since the start.
  void begin_round(std::uint64_t bytes_written, MonotonicTime now);
  void end_round(MonotonicTime now);
  /// Of the fastest of the last three rounds; 0 when it is not known.
  [[nodiscard]] std::chrono::microseconds sync_time(MonotonicTime now) const;

 private:
  std::uint64_t bytes_written_ = 0;
  std::optional<MonotonicTime> due_at_;  // of the round that is out, by its bytes
  std::array<Duration, 3> last_{};       // newest first
  std::optional<MonotonicTime> ended_at_;
};

}  // namespace millrace::node
