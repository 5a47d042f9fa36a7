#pragma once

#include <string_view>

namespace millrace {

/// The version of this program, such as "0.2.0": the project's version in CMakeLists.txt.
std::string_view program_version();

/// The oldest release that reads everything that this program writes, as long as that release
/// supports the cluster's millrace.version.
std::string_view rollback_version();

}  // namespace millrace
