#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace millrace::cli {

/// "did you mean X?", or "" when nothing is near.
std::string did_you_mean(std::string_view typed, const std::vector<std::string>& candidates);

}  // namespace millrace::cli
