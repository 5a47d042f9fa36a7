#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>

namespace millrace::cli {

/// Returns one spelling for all equal values of a topic setting: 7d and 604800000, 0.50 and .5,
/// TRUE and true, lists in any order. An invalid value stays as it is.
std::string canonical_config_value(const std::string& name, const std::string& text);
/// Returns a canonical value with a unit, such as 7d or 64MiB, where that is exact.
std::string readable_config_value(const std::string& name, const std::string& value);

std::optional<std::int64_t> config_number(const std::string& text);
std::set<std::string> config_list(const std::string& text);

}  // namespace millrace::cli
