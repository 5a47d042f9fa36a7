#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

/// UTF-8 as Java's String has it, in units of UTF-16: Kafka counts and hashes those. Pure.
namespace millrace::broker {

/// String.length().
std::size_t java_length(std::string_view text);
/// String.hashCode().
std::int32_t java_hash(std::string_view text);

}  // namespace millrace::broker
