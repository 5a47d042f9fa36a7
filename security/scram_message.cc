#include "security/scram_message.h"

#include <absl/strings/str_replace.h>

#include <algorithm>

namespace millrace {

std::string_view take_scram_attribute(std::string_view& message) {
  const auto comma = std::min(message.find(','), message.size());
  const auto attribute = message.substr(0, comma);
  message.remove_prefix(std::min(comma + 1, message.size()));
  return attribute;
}

std::optional<std::string_view> take_scram_value(std::string_view& message, char name) {
  if (message.size() < 2 || message[0] != name || message[1] != '=') return std::nullopt;
  return take_scram_attribute(message).substr(2);
}

std::string escape_scram_name(std::string_view name) {
  return absl::StrReplaceAll({name.data(), name.size()}, {{"=", "=3D"}, {",", "=2C"}});
}

std::optional<std::string> unescape_scram_name(std::string_view text) {
  std::string name;
  while (!text.empty()) {
    const bool is_comma = text.starts_with("=2C");
    if (!is_comma && !text.starts_with("=3D") && text.front() == '=') return std::nullopt;
    const bool is_escape = text.front() == '=';
    name += !is_escape ? text.front() : is_comma ? ',' : '=';
    text.remove_prefix(is_escape ? 3 : 1);
  }
  if (name.empty() || name.find('\0') != std::string::npos) return std::nullopt;
  return name;
}

}  // namespace millrace
