#pragma once

#include <array>
#include <cstddef>
#include <string>
#include <string_view>

#include "base/settings/settings.h"
#include "base/settings/settings_table.h"

/// Settings that a single consumer group can have. The default of each is the node's setting of the
/// same name with "group." in front.
namespace millrace::controller {

inline constexpr std::string_view kGroupSessionTimeout = "consumer.session.timeout.ms";
inline constexpr std::string_view kGroupHeartbeatInterval = "consumer.heartbeat.interval.ms";
inline constexpr std::string_view kGroupAssignmentInterval = "consumer.assignment.interval.ms";
inline constexpr std::array kGroupSettings{kGroupAssignmentInterval, kGroupHeartbeatInterval,
                                           kGroupSessionTimeout};

/// Limits on the number of groups with their own settings and on the length of their ids, because
/// every node keeps them all.
inline constexpr std::size_t kGroupsWithSettingsMax = 10'000;
inline constexpr std::size_t kIdOfGroupWithSettingsBytesMax = 1'000;

/// The node's setting that is the default of a group's. Null when groups have no such setting.
inline const SettingSpec* default_of_group_setting(std::string_view name) {
  for (const std::string_view each : kGroupSettings) {
    if (each == name) return find_setting("group." + std::string(name), SettingScope::kNode);
  }
  return nullptr;
}

/// The node's setting that bounds a group's: `bound` is "min" or "max". Requires: a group setting.
inline std::string bound_of_group_setting(std::string_view name, std::string_view bound) {
  return "group.consumer." + std::string(bound) + std::string(name.substr(name.find('.')));
}

}  // namespace millrace::controller
