#include "cli/text/rate.h"

#include <fmt/format.h>

#include <cmath>

#include "cli/text/quantity.h"

namespace millrace::cli {

Answer<std::int64_t> parse_rate(std::string text, const std::string& option) {
  constexpr double kRateMin = 1'000;
  constexpr double kRateMax = 1e15;
  if (text == "0") return 0;
  if (text.ends_with("/s")) text.resize(text.size() - 2);
  const std::optional<double> bytes = read_bytes(text);
  if (bytes && *bytes >= kRateMin && *bytes <= kRateMax) return std::llround(*bytes);
  return problem(
      usage_problem(option,
                    fmt::format("{} {} is not {}", option, text,
                                bytes ? "between 1KB and 1000TB" : "a number with a unit of bytes"),
                    "write, for example, 500KB, 50MB or 1GiB, or 0 for no limit"));
}

}  // namespace millrace::cli
