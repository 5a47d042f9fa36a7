#include "base/settings/jaas.h"

#include <optional>
#include <vector>

namespace millrace {
namespace {

bool is_jaas_blank(char c) {
  return c == ' ' || c == '\t' || c == '\r' || c == '\n' || c == '\f';
}

char escaped_char(char c) {
  switch (c) {
    case 'n':
      return '\n';
    case 't':
      return '\t';
    case 'r':
      return '\r';
    default:
      return c;
  }
}

/// Takes the quoted string at the front of `text`. Returns nothing if it is unterminated.
std::optional<std::string> take_quoted(std::string_view& text) {
  const char quote = text.front();
  std::string value;
  for (std::size_t at = 1; at < text.size(); ++at) {
    if (text[at] == quote) {
      text.remove_prefix(at + 1);
      return value;
    }
    if (text[at] == '\\' && at + 1 < text.size()) {
      value += escaped_char(text[++at]);
    } else {
      value += text[at];
    }
  }
  return std::nullopt;
}

bool starts_comment(std::string_view text) {
  return text.starts_with("//") || text.starts_with("/*");
}

std::string take_word(std::string_view& text) {
  std::size_t end = 0;
  while (end < text.size() && !is_jaas_blank(text[end]) && text[end] != '=' && text[end] != ';' &&
         !starts_comment(text.substr(end)))
    ++end;
  std::string word(text.substr(0, end));
  text.remove_prefix(end);
  return word;
}

/// The words, with '=' and ';' as words of their own and without comments; nothing when a quote
/// does not end.
std::optional<std::vector<std::string>> jaas_words(std::string_view text) {
  std::vector<std::string> words;
  while (true) {
    while (!text.empty() && is_jaas_blank(text.front())) text.remove_prefix(1);
    if (text.empty()) return words;
    if (starts_comment(text)) {
      const std::string_view end = text[1] == '/' ? "\n" : "*/";
      const auto at = text.find(end, 2);
      text.remove_prefix(at == std::string_view::npos ? text.size() : at + end.size());
    } else if (text.front() == '"' || text.front() == '\'') {
      auto value = take_quoted(text);
      if (!value) return std::nullopt;
      words.push_back(std::move(*value));
    } else if (text.front() == '=' || text.front() == ';') {
      words.emplace_back(1, text.front());
      text.remove_prefix(1);
    } else {
      words.push_back(take_word(text));
    }
  }
}

}  // namespace

Result<JaasEntry> parse_jaas_entry(std::string_view text) {
  const auto words = jaas_words(text);
  if (!words) return fail(ErrorCode::kInvalidConfig, "has an unterminated quote");
  if (words->size() < 2) return fail(ErrorCode::kInvalidConfig, "names no login module");
  JaasEntry entry;
  entry.module = words->front().substr(words->front().rfind('.') + 1);
  // After the module and its flag come NAME = VALUE, until the semicolon.
  std::size_t at = 2;
  for (; at < words->size() && (*words)[at] != ";"; at += 3) {
    if (at + 2 >= words->size() || (*words)[at + 1] != "=")
      return fail(ErrorCode::kInvalidConfig, "has something that is not name=\"value\"");
    entry.options[(*words)[at]] = (*words)[at + 2];
  }
  entry.has_semicolon = at < words->size();
  return entry;
}

}  // namespace millrace
