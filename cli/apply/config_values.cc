#include "cli/apply/config_values.h"

#include <absl/strings/ascii.h>
#include <absl/strings/numbers.h>
#include <absl/strings/str_split.h>
#include <fmt/format.h>

#include "base/duration_text.h"
#include "base/settings/setting_unit.h"
#include "base/settings/settings_table.h"
#include "cli/text/setting_value.h"

namespace millrace::cli {

std::optional<std::int64_t> config_number(const std::string& text) {
  std::int64_t number = 0;
  return absl::SimpleAtoi(text, &number) ? std::optional(number) : std::nullopt;
}

std::set<std::string> config_list(const std::string& text) {
  std::set<std::string> items;
  for (const auto item : absl::StrSplit(text, ',', absl::SkipWhitespace()))
    items.emplace(absl::StripAsciiWhitespace(item));
  return items;
}

std::string canonical_config_value(const std::string& name, const std::string& text) {
  std::string value = setting_value(name, std::string(absl::StripAsciiWhitespace(text)));
  const SettingSpec* const spec = find_setting(name, SettingScope::kTopic);
  if (spec == nullptr) return value;
  if (spec->type == SettingType::kBool) return absl::AsciiStrToLower(value);
  if (spec->type == SettingType::kList)
    return fmt::format("{}", fmt::join(config_list(value), ","));
  if (double ratio = 0; spec->type == SettingType::kDouble && absl::SimpleAtod(value, &ratio))
    return fmt::format("{}", ratio);
  if (const auto number = config_number(value); number && spec->is_number())
    return std::to_string(*number);
  return value;
}

std::string readable_config_value(const std::string& name, const std::string& value) {
  const std::int64_t number = config_number(value).value_or(0);
  if (number <= 0) return value;
  const SettingUnit unit = unit_of_setting(name);
  if (unit == SettingUnit::kMilliseconds && number % 1000 == 0)
    return duration_text(std::chrono::milliseconds(number));
  if (unit != SettingUnit::kBytes) return value;
  for (const auto& [suffix, bits] : {std::pair{"TiB", 40}, {"GiB", 30}, {"MiB", 20}, {"KiB", 10}}) {
    if (number % (std::int64_t{1} << bits) == 0) return fmt::format("{}{}", number >> bits, suffix);
  }
  return value;
}

}  // namespace millrace::cli
