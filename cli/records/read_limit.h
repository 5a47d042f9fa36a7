#pragma once

#include <optional>
#include <string_view>

#include "cli/problem.h"
#include "cli/records/record.h"

namespace millrace::cli {

/// What --until says: each partition ends before its first record that reaches the limit. That is
/// the record with which the same value for --offset begins.
struct ReadLimit {
  std::optional<Offset> offset{};
  std::optional<TimestampMs> time{};

  [[nodiscard]] bool is_reached_by(const Record& record) const {
    return (offset && record.offset >= *offset) || (time && record.timestamp >= *time);
  }
  /// Whether the command exits when it has read all there is. It waits only for a future time.
  [[nodiscard]] bool exits_at_end(TimestampMs now) const {
    return offset || (time && now >= *time);
  }
};

/// "N", "@TIME", "@now" or "@+DURATION".
Answer<ReadLimit> parse_read_limit(std::string_view text, TimestampMs now);

}  // namespace millrace::cli
