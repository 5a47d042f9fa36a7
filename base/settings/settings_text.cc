#include "base/settings/settings_text.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/utf8.h"

namespace millrace {
namespace {

constexpr std::string_view kUtf8Mark = "\xef\xbb\xbf";
constexpr std::string_view kUtf16LittleMark = "\xff\xfe";
constexpr std::string_view kUtf16BigMark = "\xfe\xff";

char16_t unit_of(char high, char low) {
  return static_cast<char16_t>((static_cast<unsigned char>(high) << 8U) |
                               static_cast<unsigned char>(low));
}

/// Returns nothing if the bytes are not valid UTF-16.
std::optional<std::string> decode_utf16(std::string_view bytes, bool is_little) {
  if (bytes.size() % 2 != 0) return std::nullopt;
  std::u16string units;
  for (std::size_t at = 0; at < bytes.size(); at += 2) {
    units += is_little ? unit_of(bytes[at + 1], bytes[at]) : unit_of(bytes[at], bytes[at + 1]);
  }
  return utf8_from_utf16(units);
}

}  // namespace

std::string utf8_or_latin1(std::string_view bytes) {
  if (is_utf8(bytes)) return std::string(bytes);
  std::u16string units;
  for (const char byte : bytes) units += unit_of(0, byte);
  return utf8_from_utf16(units).value_or("");  // there are no surrogates among them
}

namespace {

/// Decodes each line separately: a comment in ISO 8859-1 may stand between values in UTF-8.
std::string decode_lines(std::string_view bytes) {
  std::string text;
  while (!bytes.empty()) {
    const auto end = std::min(bytes.find_first_of("\r\n"), bytes.size() - 1) + 1;
    text += utf8_or_latin1(bytes.substr(0, end));
    bytes.remove_prefix(end);
  }
  return text;
}

}  // namespace

Result<std::string> decode_settings_text(std::string_view bytes, const std::string& name) {
  const bool is_little = bytes.starts_with(kUtf16LittleMark);
  std::optional<std::string> text;
  if (is_little || bytes.starts_with(kUtf16BigMark)) {
    text = decode_utf16(bytes.substr(2), is_little);
  } else {
    text = decode_lines(bytes.substr(bytes.starts_with(kUtf8Mark) ? kUtf8Mark.size() : 0));
  }
  if (text && text->find('\0') == std::string::npos) return *std::move(text);
  return fail(
      ErrorCode::kInvalidConfig,
      fmt::format("the configuration {} is not text, or is UTF-16 without a byte-order mark: "
                  "save it as UTF-8",
                  name));
}

}  // namespace millrace
