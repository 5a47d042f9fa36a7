#include "security/web/json_text.h"

namespace millrace::web {

namespace {

/// The library copies and prints values recursively. Its own way to limit the depth, a callback,
/// takes quadratic time.
bool is_nested_too_deeply(std::string_view text) {
  constexpr int kDepthMax = 32;
  int depth = 0;
  bool is_in_string = false;
  for (std::size_t i = 0; i < text.size(); ++i) {
    const char c = text[i];
    if (c == '"') is_in_string = !is_in_string;
    if (c == '\\') ++i;
    if (is_in_string) continue;
    if ((c == '[' || c == '{') && ++depth > kDepthMax) return true;
    if (c == ']' || c == '}') --depth;
  }
  return false;
}

}  // namespace

nlohmann::json parse_object(std::string_view text) {
  if (is_nested_too_deeply(text)) return nullptr;
  auto value = nlohmann::json::parse(text, nullptr, /*allow_exceptions=*/false);
  if (!value.is_object()) return nullptr;
  return value;
}

std::string string_member(const nlohmann::json& object, const std::string& name) {
  const auto found = object.find(name);
  return found != object.end() && found->is_string() ? found->get<std::string>() : std::string();
}

std::string printable(std::string_view text) {
  constexpr std::size_t kBytesMax = 200;
  std::string shown(text.substr(0, kBytesMax));
  for (char& c : shown) c = c >= ' ' && c <= '~' ? c : '?';
  return text.size() > kBytesMax ? shown + "..." : shown;
}

}  // namespace millrace::web
