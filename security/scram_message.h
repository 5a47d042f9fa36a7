#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace millrace {

/// A SCRAM message (RFC 5802) is a list of attributes such as "r=NONCE", separated by commas. This
/// removes the first attribute and its comma from `message`, and returns the attribute.
std::string_view take_scram_attribute(std::string_view& message);
/// The same, but returns only the value. If the first attribute has another name, it returns
/// nothing and leaves `message` unchanged.
std::optional<std::string_view> take_scram_value(std::string_view& message, char name);

/// Writes "," as "=2C" and "=" as "=3D".
std::string escape_scram_name(std::string_view name);
/// Nothing if the name is empty, contains a NUL, or has any other escape.
std::optional<std::string> unescape_scram_name(std::string_view text);

}  // namespace millrace
