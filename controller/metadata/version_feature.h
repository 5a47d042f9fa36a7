#pragma once

#include <string_view>

namespace millrace::controller {

/// The feature that gates records, frames between nodes and file formats.
inline constexpr std::string_view kVersionFeature = "millrace.version";

}  // namespace millrace::controller
