#include "cli/text/setting_value.h"

#include <cmath>
#include <cstdint>
#include <optional>
#include <utility>

#include "base/settings/setting_unit.h"
#include "cli/text/duration.h"
#include "cli/text/quantity.h"

namespace millrace::cli {
namespace {

std::optional<std::int64_t> read_size(std::string_view text) {
  const std::optional<double> bytes = read_bytes(text);
  if (!bytes || *bytes >= 0x1p63) return std::nullopt;
  return std::llround(*bytes);
}

}  // namespace

std::string setting_value(std::string_view name, std::string_view text) {
  const SettingUnit unit = unit_of_setting(name);
  if (unit == SettingUnit::kMilliseconds) {
    if (const auto duration = read_duration(text)) return std::to_string(duration->count());
  }
  if (unit == SettingUnit::kBytes) {
    if (const auto size = read_size(text)) return std::to_string(*size);
  }
  return std::string(text);
}

}  // namespace millrace::cli
