#include "cli/client/jaas.h"

#include <fmt/format.h>

#include <optional>
#include <vector>

namespace millrace::cli {
namespace {

bool is_blank(char c) {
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

/// Takes what stands in the quotes that `text` begins with; nothing when they do not end.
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

std::string take_word(std::string_view& text) {
  std::size_t end = 0;
  while (end < text.size() && !is_blank(text[end]) && text[end] != '=' && text[end] != ';') ++end;
  std::string word(text.substr(0, end));
  text.remove_prefix(end);
  return word;
}

/// The words, with '=' and ';' as words of their own; nothing when a quote does not end.
std::optional<std::vector<std::string>> jaas_words(std::string_view text) {
  std::vector<std::string> words;
  while (true) {
    while (!text.empty() && is_blank(text.front())) text.remove_prefix(1);
    if (text.empty()) return words;
    if (text.front() == '"' || text.front() == '\'') {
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

Problem unusable_jaas(const std::string& source, const std::string& why) {
  return usage_problem(
      "sasl.jaas.config", fmt::format("{}: sasl.jaas.config {}", source, why),
      "it looks like org.apache.kafka.common.security.scram.ScramLoginModule required "
      "username=\"NAME\" password=\"SECRET\";");
}

}  // namespace

Answer<JaasLogin> parse_jaas(std::string_view text, const std::string& source) {
  const auto words = jaas_words(text);
  if (!words) return problem(unusable_jaas(source, "has a quote that does not end"));
  if (words->size() < 2) return problem(unusable_jaas(source, "names no login module"));
  JaasLogin login;
  login.module = words->front().substr(words->front().rfind('.') + 1);
  if (login.module != "ScramLoginModule" && login.module != "PlainLoginModule") {
    return problem(unusable_jaas(
        source,
        "names a login module that this command does not have; it has ScramLoginModule and "
        "PlainLoginModule"));
  }
  // After the module and its flag come NAME = VALUE, until the semicolon.
  for (std::size_t at = 2; at < words->size() && (*words)[at] != ";"; at += 3) {
    if (at + 2 >= words->size() || (*words)[at + 1] != "=")
      return problem(unusable_jaas(source, "has something that is not name=\"value\""));
    if ((*words)[at] == "username") login.username = (*words)[at + 2];
    if ((*words)[at] == "password") login.password = (*words)[at + 2];
  }
  if (login.username.empty() || login.password.empty())
    return problem(unusable_jaas(source, "lacks username or password"));
  return login;
}

}  // namespace millrace::cli
