#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <string_view>

namespace millrace {

/// "500ms", "15s", "2m", "1h", "7d" or sums of them such as "1m30s"; nothing for any other text.
std::optional<std::chrono::milliseconds> read_duration(std::string_view text);

/// The shortest form that parses back: "15s", "1m30s", "250ms".
std::string duration_text(std::chrono::milliseconds duration);

/// The same in its largest unit alone, rounded down: "3d", "59m", "0s".
std::string age_text(std::chrono::milliseconds age);

}  // namespace millrace
