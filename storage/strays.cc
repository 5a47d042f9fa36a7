#include "storage/strays.h"

#include <fmt/format.h>

#include <algorithm>

namespace millrace::storage {

Result<std::vector<Stray>> list_strays(FileSystem& files, const std::string& log_directory) {
  ASSIGN_OR_RETURN(const auto names, files.list(log_directory));
  std::vector<Stray> strays;
  for (const std::string& name : names) {
    if (!name.ends_with(kStraySuffix)) continue;
    const std::string path = fmt::format("{}/{}", log_directory, name);
    ASSIGN_OR_RETURN(const auto inside, files.list(path));
    Stray& stray = strays.emplace_back(Stray{name});
    for (const std::string& each : inside) {
      ASSIGN_OR_RETURN(const auto file,
                       files.open(fmt::format("{}/{}", path, each), OpenMode::kRead));
      ASSIGN_OR_RETURN(const auto size, file->size());
      stray.bytes += size;
      stray.written_at = std::max(stray.written_at, file->modified_at().value_or(kNoTimestamp));
    }
  }
  return strays;
}

}  // namespace millrace::storage
