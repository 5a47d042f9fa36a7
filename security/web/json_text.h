#pragma once

#include <nlohmann/json.hpp>
#include <string>
#include <string_view>

/// Reads JSON that comes from a web service or from a client.
namespace millrace::web {

/// Returns the object in `text`, or null if `text` is anything else or is nested too deeply. Skips
/// a byte order mark.
nlohmann::json parse_object(std::string_view text);

/// Returns the member of an object if it is a string, and otherwise an empty string.
std::string string_member(const nlohmann::json& object, const std::string& name);

/// Returns a short, printable form of a text that an error message repeats.
std::string printable(std::string_view text);

}  // namespace millrace::web
