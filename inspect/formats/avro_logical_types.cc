#include "inspect/formats/avro_logical_types.h"

#include <absl/strings/escaping.h>
#include <absl/time/time.h>
#include <fmt/format.h>

#include <algorithm>

#include "security/base64.h"

namespace millrace::inspect {
namespace {

struct TimeType {
  std::string_view name;
  absl::Duration unit;
  const char* format;
};

constexpr TimeType kTimeTypes[] = {
    {"date", absl::Hours(24), "%E4Y-%m-%d"},
    {"time-millis", absl::Milliseconds(1), "%H:%M:%E3S"},
    {"time-micros", absl::Microseconds(1), "%H:%M:%E6S"},
    {"timestamp-millis", absl::Milliseconds(1), "%E4Y-%m-%d%ET%H:%M:%E3SZ"},
    {"timestamp-micros", absl::Microseconds(1), "%E4Y-%m-%d%ET%H:%M:%E6SZ"},
    {"timestamp-nanos", absl::Nanoseconds(1), "%E4Y-%m-%d%ET%H:%M:%E9SZ"},
    {"local-timestamp-millis", absl::Milliseconds(1), "%E4Y-%m-%d%ET%H:%M:%E3S"},
    {"local-timestamp-micros", absl::Microseconds(1), "%E4Y-%m-%d%ET%H:%M:%E6S"},
    {"local-timestamp-nanos", absl::Nanoseconds(1), "%E4Y-%m-%d%ET%H:%M:%E9S"}};

/// `bytes` is a big-endian number in two's complement.
std::string decimal_text(std::string_view bytes, std::size_t scale) {
  const bool is_negative = static_cast<std::uint8_t>(bytes.front()) >= 0x80;
  std::string digits;  // the least significant first
  const auto multiply_and_add = [&digits](int factor, int carry) {
    for (std::size_t i = 0; i < digits.size() || carry > 0; ++i, carry /= 10) {
      if (i == digits.size()) digits += '0';
      carry += (digits[i] - '0') * factor;
      digits[i] = static_cast<char>('0' + carry % 10);
    }
  };
  for (const char byte : bytes)
    multiply_and_add(256, static_cast<std::uint8_t>(is_negative ? ~byte : byte));
  if (is_negative) multiply_and_add(1, 1);
  digits.resize(std::max(digits.size(), scale + 1), '0');
  if (scale > 0) digits.insert(scale, 1, '.');
  if (is_negative) digits += '-';
  std::ranges::reverse(digits);
  return digits;
}

std::string duration_json(std::string_view bytes) {
  std::uint32_t parts[3] = {};
  for (std::size_t i = 0; i < sizeof parts; ++i)
    parts[i / 4] |= std::uint32_t{static_cast<std::uint8_t>(bytes[i])} << (i % 4 * 8);
  return fmt::format(R"({{"months":{},"days":{},"milliseconds":{}}})", parts[0], parts[1],
                     parts[2]);
}

std::string uuid_text(std::string_view bytes) {
  std::string text = absl::BytesToHexString({bytes.data(), bytes.size()});
  for (const std::size_t position : {8, 13, 18, 23}) text.insert(position, 1, '-');
  return text;
}

}  // namespace

std::string avro_integer_json(const AvroType& type, std::int64_t value) {
  const auto* const found = std::ranges::find(kTimeTypes, type.logical_type, &TimeType::name);
  if (found == std::end(kTimeTypes)) return std::to_string(value);
  const absl::Time time = absl::UnixEpoch() + found->unit * value;
  const absl::CivilDay day = absl::ToCivilDay(time, absl::UTCTimeZone());
  const bool is_in_range = found->name.starts_with("time-") ? day == absl::CivilDay(1970, 1, 1)
                                                            : day.year() >= 1 && day.year() <= 9999;
  if (!is_in_range) return std::to_string(value);
  return fmt::format("\"{}\"", absl::FormatTime(found->format, time, absl::UTCTimeZone()));
}

std::string avro_bytes_json(const AvroType& type, std::string_view bytes) {
  if (type.logical_type == "duration" && type.size == 12) return duration_json(bytes);
  if (type.logical_type == "uuid" && type.size == 16)
    return fmt::format("\"{}\"", uuid_text(bytes));
  const bool is_decimal = type.logical_type == "decimal" && !bytes.empty() &&
                          bytes.size() <= kDecimalBytesMax && type.scale >= 0 &&
                          type.scale <= kDecimalScaleMax;
  return fmt::format("\"{}\"", is_decimal
                                   ? decimal_text(bytes, static_cast<std::size_t>(type.scale))
                                   : to_base64(bytes));
}

}  // namespace millrace::inspect
