#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

/// Kafka's numbers in ACLs and the words for them on the command line and in results.
namespace millrace::cli {

struct AclWord {
  const char* word;
  std::int8_t number;
};

/// topic, group, cluster, transactional-id, delegation-token, user
const std::vector<AclWord>& resource_words();
/// all, read, write, and so on; "any" is none of them
const std::vector<AclWord>& operation_words();
/// deny, allow
const std::vector<AclWord>& permission_words();
/// literal and prefixed, and for filters any and match
const std::vector<AclWord>& pattern_words();

/// In small or capital letters, and as Kafka spells it: AlterConfigs, ALTER_CONFIGS and
/// alter-configs are the same.
std::optional<std::int8_t> number_of_word(const std::vector<AclWord>& words, std::string_view text);
/// "unknown (99)" for one that is new to this command.
std::string word_of(const std::vector<AclWord>& words, std::int8_t number);
std::vector<std::string> all_words(const std::vector<AclWord>& words);

inline constexpr std::int8_t kAnyAclNumber = 1;  // of every filter
inline constexpr std::int8_t kLiteralPattern = 3;
inline constexpr std::int8_t kDenyPermission = 2;
inline constexpr std::int8_t kAllowPermission = 3;

}  // namespace millrace::cli
