#pragma once

#include <chrono>
#include <optional>
#include <string>

#include "base/clock.h"
#include "base/settings/settings.h"
#include "broker/share/share_window.h"

namespace millrace::broker {

/// The settings of one share group that concern its partitions.
struct ShareConfig {
  Duration lock_duration{};
  WindowLimits limits;
  bool is_read_committed = false;
  bool allows_renewal = true;
  /// Where a new share-partition starts: at the log start, at the first record that is not older
  /// than `start_age`, or else at the log end.
  bool starts_at_earliest = false;
  std::optional<std::chrono::milliseconds> start_age{};
  std::string dead_letter_topic{};  // empty: none
  bool copies_dead_records = false;

  /// `of_group` has the group's own settings.
  static ShareConfig from(const Settings& settings, const SettingMap& of_group);
};

}  // namespace millrace::broker
