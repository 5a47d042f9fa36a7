#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace millrace {

/// Returns `bytes` encoded as base64, with the standard alphabet and padding.
std::string to_base64(std::string_view bytes);
/// Returns the decoded bytes, or nullopt if `text` is not base64. Padding is optional, and white
/// space is skipped.
std::optional<std::string> from_base64(std::string_view text);

}  // namespace millrace
