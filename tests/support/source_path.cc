#include "tests/support/source_path.h"

namespace millrace {

std::string source_path(std::string_view relative_path) {
  return std::string(MILLRACE_SOURCE_DIR "/").append(relative_path);
}

}  // namespace millrace
