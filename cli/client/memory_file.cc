#include "cli/client/memory_file.h"

#include <fmt/format.h>
#include <sys/mman.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>

namespace millrace::cli {

Answer<std::string> make_memory_file(const std::string& content) {
  const int file = ::memfd_create("millrace", MFD_CLOEXEC);
  std::size_t written = 0;
  while (file >= 0 && written < content.size()) {
    const auto count = ::write(file, content.data() + written, content.size() - written);
    if (count <= 0) break;
    written += static_cast<std::size_t>(count);
  }
  if (file >= 0 && written == content.size()) return fmt::format("/proc/self/fd/{}", file);
  return problem({ExitCode::kFailed, "IO", "",
                  fmt::format("cannot keep certificates in memory: {}", std::strerror(errno)), ""});
}

}  // namespace millrace::cli
