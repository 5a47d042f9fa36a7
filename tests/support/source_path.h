#pragma once

#include <string>
#include <string_view>

namespace millrace {

/// The absolute path of a file or folder of this checkout: `source_path("tests/golden/disk")`.
///
/// Only source_path.cc is compiled with the location of the checkout. All other objects are then
/// the same in every checkout, and ccache finds them in a fresh clone.
std::string source_path(std::string_view relative_path);

}  // namespace millrace
