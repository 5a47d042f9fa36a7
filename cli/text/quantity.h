#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace millrace::cli {

/// "12" or "0.5": not negative, finite, with a point and without separators of thousands.
std::optional<double> read_decimal(std::string_view text);
/// "2KB", "1.5 GiB", "100B": KB, MB, GB and TB count in thousands, KiB and the others in 1,024s.
/// Nothing without a unit, and for "Mb", which may mean bits.
std::optional<double> read_bytes(std::string_view text);
/// "1.5 GiB"
std::string bytes_text(std::int64_t bytes);

}  // namespace millrace::cli
