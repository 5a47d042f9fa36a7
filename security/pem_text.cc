#include "security/pem_text.h"

#include <absl/strings/ascii.h>

namespace millrace {
namespace {

constexpr std::string_view kBegin = "-----BEGIN ";
constexpr std::string_view kEnd = "-----END ";
constexpr std::string_view kDashes = "-----";
constexpr std::size_t kLineBytes = 64;

/// Everything from `from` up to and including the next dashes; all of the text where there are
/// none.
std::string_view take_line(std::string_view& text, std::size_t from) {
  const auto dashes = text.find(kDashes, from);
  const auto line =
      text.substr(0, dashes == std::string_view::npos ? dashes : dashes + kDashes.size());
  text.remove_prefix(line.size());
  return line;
}

/// A key with legacy PEM encryption has header lines before its body.
bool has_headers(std::string_view body) {
  return body.find(':') != std::string_view::npos;
}

std::string wrapped(std::string_view body) {
  std::string lines;
  std::size_t column = 0;
  for (const char c : body) {
    if (absl::ascii_isspace(static_cast<unsigned char>(c))) continue;
    if (column == kLineBytes) {
      lines += '\n';
      column = 0;
    }
    lines += c;
    ++column;
  }
  return lines + '\n';
}

}  // namespace

std::string normalize_pem(std::string_view text) {
  std::string tidy;
  for (auto at = text.find(kBegin); at != std::string_view::npos; at = text.find(kBegin)) {
    text.remove_prefix(at);
    tidy += take_line(text, kBegin.size());
    const auto end = text.find(kEnd);
    if (end == std::string_view::npos) break;
    const auto body = text.substr(0, end);
    tidy += has_headers(body) ? std::string(body) : '\n' + wrapped(body);
    text.remove_prefix(end);
    tidy += take_line(text, kEnd.size());
    tidy += '\n';
  }
  return tidy;
}

}  // namespace millrace
