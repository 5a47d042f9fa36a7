#include "base/version.h"

namespace millrace {

std::string_view program_version() {
  return MILLRACE_VERSION;
}

}  // namespace millrace
