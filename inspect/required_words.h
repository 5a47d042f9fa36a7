#pragma once

#include <string>
#include <vector>

namespace millrace::inspect {

/// Each word costs one pass over the text.
inline constexpr std::size_t kRequiredWordsMax = 8;

/// Returns words of which every match of a valid RE2 pattern contains at least one, in upper or
/// lower case. The result is empty if there are no such words, or too many.
std::vector<std::string> required_words(const std::string& pattern);

}  // namespace millrace::inspect
