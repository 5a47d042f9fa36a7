#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace millrace {

/// The standard alphabet, with padding.
std::string to_base64(std::string_view bytes);
/// Nothing if the text is not base64. Padding is optional, and white space is skipped.
std::optional<std::string> from_base64(std::string_view text);

}  // namespace millrace
