#include "broker/coordination/java_text.h"

namespace millrace::broker {

namespace {

/// Converts the UTF-8 `text` to UTF-16, and calls `visit(unit)` for each code unit.
template <class Visit>
void visit_utf16(std::string_view text, const Visit& visit) {
  for (std::size_t i = 0; i < text.size();) {
    const auto byte = [&](std::size_t at) {
      return at < text.size() ? static_cast<std::uint8_t>(text[at]) : std::uint8_t{0};
    };
    const std::uint32_t first = byte(i);
    const std::size_t length = first < 0x80 ? 1 : first < 0xE0 ? 2 : first < 0xF0 ? 3 : 4;
    std::uint32_t point = length == 1 ? first : first & (0xFFU >> (length + 1));
    for (std::size_t k = 1; k < length; ++k) point = (point << 6) | (byte(i + k) & 0x3FU);
    i += length;
    if (point < 0x10000) {
      visit(point);
    } else {
      visit(0xD800 + ((point - 0x10000) >> 10));
      visit(0xDC00 + ((point - 0x10000) & 0x3FF));
    }
  }
}

}  // namespace

std::size_t java_length(std::string_view text) {
  std::size_t length = 0;
  visit_utf16(text, [&](std::uint32_t) { ++length; });
  return length;
}

std::int32_t java_hash(std::string_view text) {
  std::uint32_t hash = 0;
  visit_utf16(text, [&](std::uint32_t unit) { hash = 31 * hash + unit; });
  return static_cast<std::int32_t>(hash);
}

}  // namespace millrace::broker
