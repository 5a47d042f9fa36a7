#pragma once

#include <string>

namespace millrace::cli {

/// The text of a file below deploy/, as it was when the program was built. Requires:
/// cli/CMakeLists.txt lists it.
std::string shipped_file(const std::string& name);

}  // namespace millrace::cli
