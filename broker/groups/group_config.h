#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/clock.h"
#include "base/settings/settings.h"

namespace millrace::broker {

inline constexpr const char* kUniformAssignor = "uniform";
inline constexpr const char* kRangeAssignor = "range";

/// As Kafka's messages and records have times.
inline std::int32_t whole_ms(Duration time) {
  return static_cast<std::int32_t>(
      std::chrono::duration_cast<std::chrono::milliseconds>(time).count());
}

/// The times of a consumer group.
struct ConsumerTimes {
  Duration session{};
  Duration heartbeat{};
  Duration assignment{};  // between two target assignments, at least
};

/// What the node's settings say about groups.
struct GroupConfig {
  Duration session_min{};
  Duration session_max{};
  /// How long the first generation of a group waits for members that start at the same time; again
  /// for each that comes, up to its rebalance timeout.
  Duration first_join_delay{};
  std::size_t members_max = 0;
  std::size_t metadata_length_max = 0;  // of a committed offset, as Java counts
  Duration retention{};                 // of committed offsets that nobody needs
  Duration retention_check{};
  std::optional<Duration> retention_max{};  // of committed offsets with records left to read

  // Of consumer groups (KIP-848):
  ConsumerTimes consumer_times{};
  ConsumerTimes consumer_times_min{};  // of a single group's settings
  ConsumerTimes consumer_times_max{};
  Duration pattern_refresh{};
  std::size_t consumers_max = 0;
  std::vector<std::string> assignors{};  // the default first; never empty
  bool may_upgrade = false;              // a classic group with members
  bool may_downgrade = false;

  /// With a group's own settings laid over the node's. A session has two heartbeats at least.
  [[nodiscard]] ConsumerTimes times_of(const SettingMap& of_group) const;
  static GroupConfig from(const Settings& settings);
};

}  // namespace millrace::broker
