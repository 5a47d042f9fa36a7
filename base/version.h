#pragma once

#include <string_view>

namespace millrace {

/// The version of this program, such as "0.2.0": the project's version in CMakeLists.txt.
std::string_view program_version();

}  // namespace millrace
