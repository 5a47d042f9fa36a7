#include "cli/text/quantity.h"

#include <fmt/format.h>

#include <array>
#include <charconv>
#include <cmath>
#include <utility>

namespace millrace::cli {
namespace {

constexpr std::array<std::pair<std::string_view, double>, 10> kByteUnits{{{"TiB", 0x1p40},
                                                                          {"GiB", 0x1p30},
                                                                          {"MiB", 0x1p20},
                                                                          {"KiB", 0x1p10},
                                                                          {"TB", 1e12},
                                                                          {"GB", 1e9},
                                                                          {"MB", 1e6},
                                                                          {"KB", 1e3},
                                                                          {"kB", 1e3},
                                                                          {"B", 1}}};

}  // namespace

std::optional<double> read_decimal(std::string_view text) {
  double value = 0;
  const auto [stop, error] =
      std::from_chars(text.begin(), text.end(), value, std::chars_format::fixed);
  if (error != std::errc() || stop != text.end() || !std::isfinite(value) || value < 0)
    return std::nullopt;
  return value;
}

std::optional<double> read_bytes(std::string_view text) {
  for (const auto& [unit, bytes] : kByteUnits) {
    if (!text.ends_with(unit)) continue;
    text.remove_suffix(unit.size());
    if (text.ends_with(' ')) text.remove_suffix(1);
    const auto count = read_decimal(text);
    return count ? std::optional(*count * bytes) : std::nullopt;
  }
  return std::nullopt;
}

std::string bytes_text(std::int64_t bytes) {
  for (const auto& [unit, size] : kByteUnits) {
    const double count = static_cast<double>(bytes) / size;
    if (unit.ends_with("iB") && count >= 1) return fmt::format("{:.1f} {}", count, unit);
  }
  return fmt::format("{} B", bytes);
}

}  // namespace millrace::cli
