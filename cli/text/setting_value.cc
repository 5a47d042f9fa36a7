#include "cli/text/setting_value.h"

#include <array>
#include <charconv>
#include <cstdint>
#include <optional>
#include <utility>

#include "base/settings/setting_unit.h"
#include "cli/text/duration.h"

namespace millrace::cli {
namespace {

constexpr std::array<std::pair<std::string_view, int>, 4> kSizeUnits = {
    {{"KiB", 10}, {"MiB", 20}, {"GiB", 30}, {"TiB", 40}}};  // with their powers of two

std::optional<std::int64_t> read_size(std::string_view text) {
  std::int64_t number = 0;
  const auto [unit, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error != std::errc() || number < 0) return std::nullopt;
  const std::string_view rest = text.substr(static_cast<std::size_t>(unit - text.data()));
  for (const auto& [name, power] : kSizeUnits) {
    if (rest != name) continue;
    if (number > (INT64_MAX >> power)) return std::nullopt;
    return number << power;
  }
  return std::nullopt;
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
