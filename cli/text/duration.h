#pragma once

#include <chrono>
#include <string_view>

#include "base/duration_text.h"
#include "cli/problem.h"

namespace millrace::cli {

/// Longest duration that a flag takes: beyond it somebody mixed up the units.
inline constexpr std::chrono::hours kDurationMax{24 * 365};

/// read_duration() for a flag, which is named in the problem. A number without a unit is refused,
/// because no reader knows whether it means seconds.
Answer<std::chrono::milliseconds> parse_duration(std::string_view text, std::string_view flag);

}  // namespace millrace::cli
