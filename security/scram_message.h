#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace millrace {

/// Removes the first attribute and its comma from `message`, and returns the attribute. A SCRAM
/// message (RFC 5802) is a list of attributes such as "r=NONCE", separated by commas.
std::string_view take_scram_attribute(std::string_view& message);
/// Removes the first attribute from `message` and returns its value, if the attribute is called
/// `name`. Otherwise returns nullopt and leaves `message` unchanged.
std::optional<std::string_view> take_scram_value(std::string_view& message, char name);

/// Returns the user name escaped for a SCRAM message: "," becomes "=2C" and "=" becomes "=3D".
std::string escape_scram_name(std::string_view name);
/// Reverses escape_scram_name(). Returns nullopt if `text` is empty, or contains a NUL or an escape
/// other than "=2C" and "=3D".
std::optional<std::string> unescape_scram_name(std::string_view text);

}  // namespace millrace
