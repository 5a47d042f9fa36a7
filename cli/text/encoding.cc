#include "cli/text/encoding.h"

#include <fmt/format.h>

#include <charconv>

namespace millrace::cli {
namespace {

std::optional<char> simple_escape(char letter) {
  switch (letter) {
    case 't':
      return '\t';
    case 'n':
      return '\n';
    case 'r':
      return '\r';
    case '0':
      return '\0';
    case '\\':
      return '\\';
    default:
      return std::nullopt;
  }
}

std::optional<char> hex_byte(std::string_view digits) {
  unsigned value = 0;
  const auto [end, error] =
      std::from_chars(digits.data(), digits.data() + digits.size(), value, 16);
  if (digits.size() != 2 || error != std::errc() || end != digits.data() + 2) return std::nullopt;
  return static_cast<char>(value);
}

}  // namespace

std::string escape_cell(std::string_view text) {
  std::string cell;
  for (const char c : text) {
    switch (c) {
      case '\t':
        cell += "\\t";
        break;
      case '\n':
        cell += "\\n";
        break;
      case '\r':
        cell += "\\r";
        break;
      case '\\':
        cell += "\\\\";
        break;
      default:
        cell += c;
    }
  }
  return cell;
}

Answer<std::string> unescape(std::string_view text, std::string_view flag) {
  std::string plain;
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (text[i] != '\\') {
      plain += text[i];
      continue;
    }
    const auto rest = text.substr(i + 1);
    const bool hex = rest.starts_with('x');
    const auto byte = hex            ? hex_byte(rest.substr(1, 2))
                      : rest.empty() ? std::nullopt
                                     : simple_escape(rest.front());
    if (!byte) {
      return problem(
          usage_problem(std::string(flag),
                        fmt::format("{}: '{}' is not an escape", flag, text.substr(i, hex ? 4 : 2)),
                        "the escapes are \\t, \\n, \\r, \\0, \\\\ and \\xHH"));
    }
    plain += *byte;
    i += hex ? 3 : 1;
  }
  return plain;
}

}  // namespace millrace::cli
