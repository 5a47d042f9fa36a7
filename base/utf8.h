#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace millrace {

/// Whether the bytes are UTF-8 as RFC 3629 defines it (no surrogates, no overlong forms).
bool is_utf8(std::string_view bytes);

/// The text with a question mark in place of each byte that belongs to no character. The length
/// does not change.
std::string as_utf8(std::string text);

/// The same text in ISO 8859-1; nothing where it has other characters. Requires: is_utf8(text).
std::optional<std::string> latin1_from_utf8(std::string_view text);

/// The same text as UTF-8; nothing where half of a surrogate pair stands alone.
std::optional<std::string> utf8_from_utf16(std::u16string_view units);

}  // namespace millrace
