#include "cli/text/nearest.h"

#include "base/nearest.h"

namespace millrace::cli {

std::string did_you_mean(std::string_view typed, const std::vector<std::string>& candidates) {
  const auto found = nearest_name(typed, {candidates.begin(), candidates.end()});
  return found.empty() ? "" : "did you mean " + std::string(found) + "?";
}

}  // namespace millrace::cli
