#include "cli/commands/acl_words.h"

#include <fmt/format.h>

namespace millrace::cli {
namespace {

std::string letters_of(std::string_view text) {
  std::string letters;
  for (const char c : text) {
    if (c == '-' || c == '_') continue;
    letters += c >= 'A' && c <= 'Z' ? static_cast<char>(c + 32) : c;
  }
  return letters;
}

}  // namespace

const std::vector<AclWord>& resource_words() {
  static const std::vector<AclWord> words = {
      {"topic", 2}, {"group", 3}, {"cluster", 4}, {"transactional-id", 5}, {"delegation-token", 6},
      {"user", 7}};
  return words;
}

const std::vector<AclWord>& operation_words() {
  static const std::vector<AclWord> words = {
      {"all", 2},
      {"read", 3},
      {"write", 4},
      {"create", 5},
      {"delete", 6},
      {"alter", 7},
      {"describe", 8},
      {"cluster-action", 9},
      {"describe-configs", 10},
      {"alter-configs", 11},
      {"idempotent-write", 12},
      {"create-tokens", 13},
      {"describe-tokens", 14},
      {"two-phase-commit", 15},
  };
  return words;
}

const std::vector<AclWord>& permission_words() {
  static const std::vector<AclWord> words = {{"deny", kDenyPermission},
                                             {"allow", kAllowPermission}};
  return words;
}

const std::vector<AclWord>& pattern_words() {
  static const std::vector<AclWord> words = {
      {"literal", kLiteralPattern}, {"prefixed", 4}, {"any", kAnyAclNumber}, {"match", 2}};
  return words;
}

std::optional<std::int8_t> number_of_word(const std::vector<AclWord>& words,
                                          std::string_view text) {
  for (const auto& each : words) {
    if (letters_of(each.word) == letters_of(text)) return each.number;
  }
  return std::nullopt;
}

std::string word_of(const std::vector<AclWord>& words, std::int8_t number) {
  for (const auto& each : words) {
    if (each.number == number) return each.word;
  }
  return fmt::format("unknown ({})", number);
}

std::vector<std::string> all_words(const std::vector<AclWord>& words) {
  std::vector<std::string> texts;
  texts.reserve(words.size());
  for (const auto& each : words) texts.emplace_back(each.word);
  return texts;
}

}  // namespace millrace::cli
