#pragma once

#include <string_view>

namespace millrace {

enum class SettingUnit { kNone, kBytes, kMilliseconds };

/// Returns the unit that the name of a setting ends with. A rate of bytes counts as kBytes.
constexpr SettingUnit unit_of_setting(std::string_view name) {
  if (name.ends_with(".bytes") || name.ends_with(".bytes.per.second") ||
      name.ends_with(".throttled.rate"))
    return SettingUnit::kBytes;
  return name.ends_with(".ms") ? SettingUnit::kMilliseconds : SettingUnit::kNone;
}

}  // namespace millrace
