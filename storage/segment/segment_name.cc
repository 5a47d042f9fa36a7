#include "storage/segment/segment_name.h"

#include <cstdint>

namespace millrace::storage {

std::optional<Offset> offset_in(std::string_view name, std::string_view suffix) {
  constexpr std::size_t kDigits = 20;
  if (name.size() != kDigits + suffix.size() || name.substr(kDigits) != suffix) return std::nullopt;
  std::int64_t value = 0;
  for (const char digit : name.substr(0, kDigits)) {
    if (digit < '0' || digit > '9' || value > (INT64_MAX - 9) / 10) return std::nullopt;
    value = value * 10 + (digit - '0');
  }
  return Offset(value);
}

}  // namespace millrace::storage
