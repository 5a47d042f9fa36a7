#pragma once

#include <string_view>

namespace millrace::inspect {

/// Like memmem(), but faster for short needles. It is the inner loop of a search.
bool has_substring(std::string_view text, std::string_view needle);

}  // namespace millrace::inspect
