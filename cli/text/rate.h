#pragma once

#include <cstdint>
#include <string>

#include "cli/problem.h"

namespace millrace::cli {

/// Reads bytes per second, such as 50MB, or 0 for no limit.
Answer<std::int64_t> parse_rate(std::string text, const std::string& option);

}  // namespace millrace::cli
