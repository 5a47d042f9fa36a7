#pragma once

#include <map>
#include <string>
#include <string_view>

namespace millrace::cli {

/// The files below deploy/ that cli/CMakeLists.txt lists, as they were when the program was built.
const std::map<std::string_view, std::string_view>& shipped_files();

/// Requires: shipped_files() has the name.
inline std::string shipped_file(const std::string& name) {
  return std::string(shipped_files().at(name));
}

}  // namespace millrace::cli
