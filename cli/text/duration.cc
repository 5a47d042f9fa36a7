#include "cli/text/duration.h"

#include <fmt/format.h>

namespace millrace::cli {

Answer<std::chrono::milliseconds> parse_duration(std::string_view text, std::string_view flag) {
  const auto refused = [&](std::string_view why) {
    return problem(usage_problem(std::string(flag), fmt::format("{} {}: {}", flag, text, why),
                                 "write a number with a unit, such as 500ms, 15s, 2m or 1h"));
  };
  if (text.empty()) return refused("no duration");
  const auto duration = read_duration(text);
  if (!duration) return refused("not a duration");
  if (*duration > kDurationMax) return refused("longer than a year");
  return *duration;
}

}  // namespace millrace::cli
