#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

/// Java's String.length() and String.hashCode() for UTF-8 text. Kafka counts and hashes UTF-16 code
/// units, not bytes. Pure.
namespace millrace::broker {

/// Returns the number of UTF-16 code units.
std::size_t java_length(std::string_view text);
/// Returns the hash that Java computes for the same text.
std::int32_t java_hash(std::string_view text);

}  // namespace millrace::broker
