#include "base/version.h"

namespace millrace {

std::string_view program_version() {
  return MILLRACE_VERSION;
}

std::string_view rollback_version() {
  return MILLRACE_ROLLBACK_VERSION;
}

}  // namespace millrace
