#pragma once

#include <optional>
#include <string_view>

namespace millrace::node {

enum class LogLevel { kDebug, kInfo, kWarn, kError };

/// debug, info, warn or error.
std::string_view name_of(LogLevel level);
/// Parses the names of name_of(), ignoring case.
std::optional<LogLevel> parse_log_level(std::string_view name);

/// Drops lines below `level` from now on, except in areas with their own level. The default is
/// kInfo. Any thread.
void set_log_level(LogLevel level);
LogLevel log_level();

}  // namespace millrace::node
