#include "node/http/http_request.h"

#include <algorithm>
#include <charconv>

namespace millrace::node {

namespace {

std::string decode_query_text(std::string_view text) {
  std::string decoded;
  for (std::size_t at = 0; at < text.size(); ++at) {
    const auto digits = text.substr(at + 1, 2);
    unsigned char byte = 0;
    if (text[at] == '%' && digits.size() == 2 &&
        std::from_chars(digits.begin(), digits.end(), byte, 16).ptr == digits.end()) {
      decoded += static_cast<char>(byte);
      at += 2;
    } else {
      decoded += text[at] == '+' ? ' ' : text[at];
    }
  }
  return decoded;
}

/// Returns the part of `text` before the first `separator`, and removes that part and the separator
/// from `text`. Takes all of `text` if there is no separator.
std::string_view take_until(std::string_view& text, char separator) {
  const auto before = text.substr(0, text.find(separator));
  text.remove_prefix(std::min(before.size() + 1, text.size()));
  return before;
}

}  // namespace

HttpRequest parse_request_target(std::string_view target) {
  HttpRequest request{std::string(take_until(target, '?')), {}};
  while (!target.empty()) {
    auto parameter = take_until(target, '&');
    const auto name = take_until(parameter, '=');
    if (!name.empty()) request.query[decode_query_text(name)] = decode_query_text(parameter);
  }
  return request;
}

}  // namespace millrace::node
