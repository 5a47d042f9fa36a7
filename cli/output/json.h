#pragma once

#include <nlohmann/json.hpp>
#include <string_view>

namespace millrace::cli {

/// Keeps the order in which fields were added: it is the order in which a person reads them.
using Json = nlohmann::ordered_json;

inline constexpr int kJsonDepthMax = 200;

/// Whether the text nests objects and arrays more than kJsonDepthMax levels deep. Check this before
/// parsing input: copying and printing a Json recurse, and would overflow the stack.
bool is_too_deep(std::string_view text);

}  // namespace millrace::cli
