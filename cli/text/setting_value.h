#pragma once

#include <string>
#include <string_view>

namespace millrace::cli {

/// The value of a setting as Kafka's protocol has it. Names say their unit: one that ends in .ms
/// also takes a duration ("7d"), and one that ends in .bytes or .bytes.per.second a size ("10GiB").
/// Any other text stays as it is, for the cluster to validate.
std::string setting_value(std::string_view name, std::string_view text);

}  // namespace millrace::cli
