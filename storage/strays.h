#pragma once

#include <string_view>

namespace millrace::storage {

/// The suffix of partition directories that a node has set aside: docs/formats/log_directory.md. A
/// node never reads or removes them.
inline constexpr std::string_view kStraySuffix = ".stray";

}  // namespace millrace::storage
