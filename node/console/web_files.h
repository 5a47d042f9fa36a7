#pragma once

#include <map>
#include <string_view>

namespace millrace::node {

/// The files of node/console/web and the chart library, as they were when the program was built, by
/// file name. cmake/embed.cmake writes the definition.
const std::map<std::string_view, std::string_view>& web_files();

}  // namespace millrace::node
