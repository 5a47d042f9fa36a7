#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

/// Kafka's numeric ACL codes, and their names on the command line and in results.
namespace millrace::cli {

struct AclWord {
  const char* word;
  std::int8_t number;
};

/// topic, group, cluster, transactional-id, delegation-token, user
const std::vector<AclWord>& resource_words();
/// all, read, write, and so on; "any" is not included
const std::vector<AclWord>& operation_words();
/// deny, allow
const std::vector<AclWord>& permission_words();
/// literal and prefixed, and for filters any and match
const std::vector<AclWord>& pattern_words();

/// Returns the code for a name. Ignores case, '-' and '_': AlterConfigs, ALTER_CONFIGS and
/// alter-configs are the same.
std::optional<std::int8_t> number_of_word(const std::vector<AclWord>& words, std::string_view text);
/// Returns "unknown (99)" for a code that this release does not know.
std::string word_of(const std::vector<AclWord>& words, std::int8_t number);
std::vector<std::string> all_words(const std::vector<AclWord>& words);

inline constexpr std::int8_t kAnyAclNumber = 1;  // ANY, in every numeric field of a filter
inline constexpr std::int8_t kLiteralPattern = 3;
inline constexpr std::int8_t kDenyPermission = 2;
inline constexpr std::int8_t kAllowPermission = 3;

}  // namespace millrace::cli
