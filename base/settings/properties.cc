#include "base/settings/properties.h"

#include <absl/strings/ascii.h>
#include <absl/strings/match.h>
#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <cstdint>

#include "base/settings/secrets.h"
#include "base/settings/settings_text.h"
#include "base/utf8.h"

namespace millrace {
namespace {

std::string strip(std::string_view text) {
  return std::string(absl::StripAsciiWhitespace({text.data(), text.size()}));
}

/// Up to LF, CR LF or CR.
std::string_view take_line(std::string_view& text) {
  const auto line = text.substr(0, text.find_first_of("\r\n"));
  text.remove_prefix(line.size());
  text.remove_prefix(text.starts_with("\r\n") ? 2 : std::min<std::size_t>(text.size(), 1));
  return line;
}

/// An odd number of backslashes at the end continues the line.
bool continues(const std::string& line) {
  std::size_t backslashes = 0;
  while (backslashes < line.size() && line[line.size() - 1 - backslashes] == '\\') ++backslashes;
  return backslashes % 2 == 1;
}

/// The first of `separators` without a backslash before it.
std::size_t find_separator(std::string_view line, std::string_view separators) {
  for (std::size_t at = 0; at < line.size(); at += line[at] == '\\' ? 2 : 1)
    if (separators.find(line[at]) != std::string_view::npos) return at;
  return std::string_view::npos;
}

/// Decodes the \uXXXX escapes that `text` begins with; characters above U+FFFF are written as two.
Result<std::string> take_units(std::string_view& text, const std::string& source) {
  const std::string_view escapes = text;
  std::u16string units;
  while (text.starts_with("\\u")) {
    const auto digits = text.substr(2, 4);
    std::uint16_t unit = 0;
    const auto [end, error] =
        std::from_chars(digits.data(), digits.data() + digits.size(), unit, 16);
    if (error != std::errc() || end != digits.data() + 4) break;
    units += static_cast<char16_t>(unit);
    text.remove_prefix(6);
  }
  auto characters = utf8_from_utf16(units);
  const bool is_whole = !units.empty() && !text.starts_with("\\u");
  if (is_whole && characters && units.find(u'\0') == std::u16string::npos)
    return *std::move(characters);
  return fail(ErrorCode::kInvalidConfig,
              fmt::format("{}: '{}' is not a valid \\uXXXX escape; write a backslash as \\\\",
                          source, escapes.substr(0, 12)));
}

char meaning_of(char escaped) {
  switch (escaped) {
    case 't':
      return '\t';
    case 'n':
      return '\n';
    case 'r':
      return '\r';
    case 'f':
      return '\f';
    default:
      return escaped;
  }
}

/// What backslashes stand for: a character by its number, white space, or the next one itself.
Result<std::string> unescape(std::string_view text, const std::string& source) {
  std::string plain;
  while (!text.empty()) {
    if (text.starts_with("\\u")) {
      ASSIGN_OR_RETURN(const auto characters, take_units(text, source));
      plain += characters;
      continue;
    }
    const bool is_escaped = text.front() == '\\';
    if (is_escaped) text.remove_prefix(1);
    if (text.empty()) break;
    plain += is_escaped ? meaning_of(text.front()) : text.front();
    text.remove_prefix(1);
  }
  return plain;
}

Result<Property> parse_pair(std::string_view line, const std::string& source) {
  const auto key_end = find_separator(line, "=: \t\f");
  if (key_end == std::string_view::npos || key_end == 0) {
    return fail(ErrorCode::kInvalidConfig, fmt::format("{}: '{}' is not key=value", source, line));
  }
  const std::string rest = strip(line.substr(key_end));
  const bool has_sign = rest.starts_with('=') || rest.starts_with(':');
  ASSIGN_OR_RETURN(auto key, unescape(line.substr(0, key_end), source));
  ASSIGN_OR_RETURN(const auto value,
                   unescape(std::string_view(rest).substr(has_sign ? 1 : 0), source));
  return Property{std::move(key), strip(value), source};
}

/// Whether a text of PEM begins in the line and goes on behind it: the next lines would be taken
/// for settings, and a private key would be shown with what is wrong with them.
bool is_cut_pem(std::string_view line) {
  return line.find("-----BEGIN ") != std::string_view::npos &&
         line.find("-----END ") == std::string_view::npos;
}

/// Skips the rest of that text; returns how many lines.
int skip_pem(std::string_view& text) {
  int lines = 0;
  for (bool is_last = false; !is_last && !text.empty(); ++lines)
    is_last = take_line(text).find("-----END ") != std::string_view::npos;
  return lines;
}

}  // namespace

Result<std::vector<Property>> parse_properties(std::string_view bytes, const std::string& name) {
  if (bytes.size() > kPropertiesBytesMax) {
    return fail(ErrorCode::kInvalidConfig,
                fmt::format("the configuration {} is larger than 1 MiB", name));
  }
  ASSIGN_OR_RETURN(const auto decoded, decode_settings_text(bytes, name));
  std::string_view text = decoded;
  std::vector<Property> properties;
  for (int number = 1; !text.empty(); ++number) {
    const auto source = fmt::format("{}:{}", name, number);
    auto line = strip(take_line(text));
    if (line.empty() || line[0] == '#' || line[0] == '!') continue;
    while (continues(line) && !text.empty()) {
      line.pop_back();
      line += strip(take_line(text));
      ++number;
    }
    if (is_cut_pem(line)) {
      number += skip_pem(text);
      properties.push_back({"", "", source,
                            source + ": a certificate or key has to stay one line: end each of its "
                                     "lines but the last with a backslash"});
      continue;
    }
    auto property = parse_pair(line, source);
    if (!property && !properties.empty() && properties.back().key.ends_with("password"))
      property.error().message =
          source + ": this is not key=value; a password has to be on the same line as its key";
    properties.push_back(property ? *std::move(property)
                                  : Property{"", "", source, property.error().message});
  }
  return properties;
}

Result<Property> parse_set_option(std::string_view text) {
  const auto at = text.find('=');
  if (at == std::string_view::npos || at == 0) {
    return fail(ErrorCode::kInvalidConfig,
                fmt::format("--set {}: expected key=value", without_password(text)));
  }
  return Property{strip(text.substr(0, at)), strip(utf8_or_latin1(text.substr(at + 1))), "--set"};
}

}  // namespace millrace
