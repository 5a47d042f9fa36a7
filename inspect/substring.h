#pragma once

#include <string_view>

namespace millrace::inspect {

/// Like memmem(), but faster for short needles. It is the inner loop of a search.
bool has_substring(std::string_view text, std::string_view needle);

/// The same for a short needle, without regard to the case of ASCII letters.
bool has_substring_ignoring_case(std::string_view text, std::string_view needle);

}  // namespace millrace::inspect
