#pragma once

#include <algorithm>
#include <cstdint>

#include "base/settings/settings.h"

namespace millrace::controller {

/// What follows from millrace.backup.interval.ms and millrace.backup.keep.ms.
struct BackupSchedule {
  static constexpr std::int64_t kHourMs = 3'600'000;

  explicit BackupSchedule(const Settings& settings)
      : interval_ms(settings.get_long("millrace.backup.interval.ms")),
        keep_ms(settings.get_long("millrace.backup.keep.ms")) {}

  /// The rounds between two sweeps, and between the floor and the current round.
  [[nodiscard]] std::int64_t sweep_rounds() const {
    return std::max<std::int64_t>(2, std::min(keep_ms / 16, 6 * kHourMs) / interval_ms);
  }
  /// A backup expires only after so many later rounds, so that a wrong clock cannot expire it at
  /// once.
  [[nodiscard]] std::int64_t kept_rounds_min() const {
    return std::clamp<std::int64_t>(keep_ms / interval_ms / 2, 1, 576);
  }
  /// After this time a scheduled backup is stored as a partial one.
  [[nodiscard]] std::int64_t timeout_ms() const {
    return std::clamp<std::int64_t>(interval_ms, 10'000, 240'000);
  }
  [[nodiscard]] std::int64_t retention_pause_ms() const { return std::min(keep_ms, 24 * kHourMs); }

  std::int64_t interval_ms;
  std::int64_t keep_ms;
};

}  // namespace millrace::controller
