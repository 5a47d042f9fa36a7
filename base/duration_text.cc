#include "base/duration_text.h"

#include <fmt/format.h>

#include <array>
#include <charconv>
#include <cstdint>

namespace millrace {

namespace {

struct Unit {
  std::string_view name;
  std::int64_t ms;
};
// The longest unit first, which is the order in which duration_text splits a duration.
constexpr std::array<Unit, 5> kUnits = {
    {{"d", 86'400'000}, {"h", 3'600'000}, {"m", 60'000}, {"s", 1'000}, {"ms", 1}}};

std::optional<std::int64_t> unit_ms(std::string_view name) {
  for (const auto& unit : kUnits) {
    if (unit.name == name) return unit.ms;
  }
  return std::nullopt;
}

// Removes one number with its unit from the front of `text`. Returns milliseconds, or nothing if
// there is none or it is more than `ms_max`.
std::optional<std::int64_t> take_part(std::string_view& text, std::int64_t ms_max) {
  std::int64_t number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error != std::errc() || number < 0) return std::nullopt;
  text.remove_prefix(static_cast<std::size_t>(end - text.data()));
  const auto unit_size = std::min(text.find_first_of("0123456789"), text.size());
  const auto ms = unit_ms(text.substr(0, unit_size));
  if (!ms || number > ms_max / *ms) return std::nullopt;
  text.remove_prefix(unit_size);
  return number * *ms;
}

}  // namespace

std::optional<std::chrono::milliseconds> read_duration(std::string_view text) {
  if (text.empty()) return std::nullopt;
  std::int64_t total_ms = 0;
  while (!text.empty()) {
    const auto part = take_part(text, INT64_MAX - total_ms);
    if (!part) return std::nullopt;
    total_ms += *part;
  }
  return std::chrono::milliseconds(total_ms);
}

std::string duration_text(std::chrono::milliseconds duration) {
  std::int64_t left = duration.count();
  std::string text;
  for (const auto& unit : kUnits) {
    if (left >= unit.ms) text += fmt::format("{}{}", left / unit.ms, unit.name);
    left %= unit.ms;
  }
  return text.empty() ? "0s" : text;
}

std::string age_text(std::chrono::milliseconds age) {
  if (age < std::chrono::seconds(1)) return "0s";
  const std::string text = duration_text(age);
  return text.substr(0, text.find_first_not_of("0123456789") + 1);
}

}  // namespace millrace
