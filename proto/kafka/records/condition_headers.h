#pragma once

#include <cstddef>
#include <string_view>

/// The record headers of conditional appends (docs/operations/conditional-append.md).
namespace millrace::kafka {

inline constexpr std::string_view kConditionHeaderPrefix = "millrace.if.";
inline constexpr std::string_view kIfOffsetHeader = "millrace.if.offset";
inline constexpr std::string_view kIfKeyUnchangedHeader = "millrace.if.key.unchanged.after";

/// The largest size of a batch's decompressed records, in a topic with millrace.conditions.
inline constexpr std::size_t kConditionBatchBytesMax = 32 << 20;

/// The error message of a Produce response begins with this if another record came first.
inline constexpr std::string_view kConflictMessagePrefix = "conflict: ";

}  // namespace millrace::kafka
