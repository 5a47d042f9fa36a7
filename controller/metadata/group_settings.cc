#include "controller/metadata/group_settings.h"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>
#include <charconv>

namespace millrace::controller {

namespace {

constexpr std::string_view kByDuration = "by_duration:";

/// Returns the node's setting that bounds a group's number: `bound` is "min" or "max".
std::string bound_of_group_setting(std::string_view name, std::string_view bound) {
  const std::size_t dot = name.find('.');
  return fmt::format("group.{}.{}{}", name.substr(0, dot), bound, name.substr(dot));
}

/// Takes a number and `unit` off the front of `text`. Returns 0 if they are not there.
double take_duration_part(std::string_view& text, char unit, bool allows_fraction) {
  const std::size_t length = text.find_first_not_of(allows_fraction ? "0123456789." : "0123456789");
  double value = 0;
  if (length == 0 || length == std::string_view::npos ||
      std::toupper(static_cast<unsigned char>(text[length])) != unit)
    return 0;
  const std::string_view number = text.substr(0, length);
  const char* const end = number.data() + number.size();
  if (std::from_chars(number.data(), number.data() + number.size(), value).ptr != end) return 0;
  text.remove_prefix(length + 1);
  return value;
}

bool take_letter(std::string_view& text, char letter) {
  if (text.empty() || std::toupper(static_cast<unsigned char>(text.front())) != letter)
    return false;
  text.remove_prefix(1);
  return true;
}

Status check_dead_letter_topic(const Settings& settings, std::string_view topic) {
  constexpr const char* kPrefixSetting = "errors.deadletterqueue.topic.name.prefix";
  const std::string prefix = settings.text(kPrefixSetting);
  if (topic.empty() || (topic.starts_with(prefix) && !topic.starts_with("__"))) return {};
  return fail(ErrorCode::kInvalidConfig,
              fmt::format("{} must name a topic that is not internal and begins with '{}' ({})",
                          kDeadLetterTopic, prefix, kPrefixSetting));
}

}  // namespace

const SettingSpec* default_of_group_setting(std::string_view name) {
  if (std::ranges::count(kGroupSettings, name) == 0) return nullptr;
  if (name == kDeadLetterTopic) return &kDeadLetterTopicSpec;
  const bool is_own = name == kDeadLetterCopyRecord || name == kShareAutoOffsetReset ||
                      name == kShareIsolationLevel || name == kShareRenewEnable;
  return find_setting((is_own ? "millrace.group." : "group.") + std::string(name),
                      SettingScope::kNode);
}

Result<std::string> check_group_setting(const Settings& settings, std::string_view name,
                                        std::string_view value) {
  if (name == kShareAutoOffsetReset && value != "latest" && value != "earliest") {
    if (parse_reset_duration(value)) return std::string(value);
    return fail(ErrorCode::kInvalidConfig,
                fmt::format("{} takes latest, earliest, or an ISO 8601 duration such as {}PT1H",
                            name, kByDuration));
  }
  SettingSpec of_group = *default_of_group_setting(name);
  of_group.name = name;
  ASSIGN_OR_RETURN(std::string checked, check_setting(of_group, value));
  if (name == kDeadLetterTopic) RETURN_IF_ERROR(check_dead_letter_topic(settings, checked));
  if (!of_group.is_number()) return checked;
  const std::string min = bound_of_group_setting(name, "min");
  const std::string max = bound_of_group_setting(name, "max");
  const std::int64_t number = std::stoll(checked);
  if (number >= settings.get_long(min) && number <= settings.get_long(max)) return checked;
  return fail(ErrorCode::kInvalidConfig,
              fmt::format("{} must be from {} ({}) to {} ({})", name, settings.get_long(min), min,
                          settings.get_long(max), max));
}

std::string text_of_group_setting(const Settings& settings, const SettingMap& of_group,
                                  std::string_view name) {
  const auto own = of_group.find(name);
  if (own != of_group.end()) return own->second;
  return name == kDeadLetterTopic ? "" : settings.text(default_of_group_setting(name)->name);
}

std::int64_t number_of_group_setting(const Settings& settings, const SettingMap& of_group,
                                     std::string_view name) {
  std::int64_t number = settings.get_long(default_of_group_setting(name)->name);
  const auto own = of_group.find(name);
  if (own == of_group.end()) return number;
  std::from_chars(own->second.data(), own->second.data() + own->second.size(), number);
  return std::max(settings.get_long(bound_of_group_setting(name, "min")),
                  std::min(number, settings.get_long(bound_of_group_setting(name, "max"))));
}

std::optional<std::chrono::milliseconds> parse_reset_duration(std::string_view text) {
  constexpr double kSecondsMax = 1e12;
  if (!text.starts_with(kByDuration)) return std::nullopt;
  text.remove_prefix(kByDuration.size());
  if (!take_letter(text, 'P') || text.empty()) return std::nullopt;
  double seconds = 86'400 * take_duration_part(text, 'D', false);
  if (take_letter(text, 'T')) {
    if (text.empty()) return std::nullopt;
    seconds += 3'600 * take_duration_part(text, 'H', false);
    seconds += 60 * take_duration_part(text, 'M', false);
    seconds += take_duration_part(text, 'S', true);
  }
  if (!text.empty()) return std::nullopt;
  return std::chrono::milliseconds(
      static_cast<std::int64_t>(1'000 * std::min(seconds, kSecondsMax)));
}

}  // namespace millrace::controller
