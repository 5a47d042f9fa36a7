#include "security/pem_text.h"

#include <absl/strings/ascii.h>

namespace millrace {
namespace {

constexpr std::string_view kBegin = "-----BEGIN ";
constexpr std::string_view kEnd = "-----END ";
constexpr std::string_view kDashes = "-----";
constexpr std::size_t kLineBytes = 64;

/// Removes a BEGIN or END line from the start of `text`, and returns it. The line ends with the
/// first "-----" at or after position `from`, or at the end of `text` if there are no such dashes.
std::string_view take_line(std::string_view& text, std::size_t from) {
  const auto dashes = text.find(kDashes, from);
  const auto line =
      text.substr(0, dashes == std::string_view::npos ? dashes : dashes + kDashes.size());
  text.remove_prefix(line.size());
  return line;
}

/// Whether a PEM block has header lines such as "Proc-Type: 4,ENCRYPTED" before its base64 data, as
/// a key with legacy PEM encryption does.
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
