#pragma once

#include <array>
#include <optional>
#include <string_view>

#include "node/log/log_level.h"

namespace millrace::node {

/// A part of the node that can have its own log level. Sorted by name.
enum class LogArea { kAudit, kClients, kGroups, kNode, kPeers, kQuorum, kStorage };

inline constexpr std::array kLogAreas{LogArea::kAudit,  LogArea::kClients, LogArea::kGroups,
                                      LogArea::kNode,   LogArea::kPeers,   LogArea::kQuorum,
                                      LogArea::kStorage};

std::string_view name_of(LogArea area);

/// The area that a source file belongs to, by its folder in node/.
LogArea area_of(std::string_view source_file);

/// Drops the lines of `area` below `level`; without a level, the node's level applies. Any thread.
void set_log_level(LogArea area, std::optional<LogLevel> level);
/// Returns the level that set_log_level() last set for `area`.
std::optional<LogLevel> own_log_level(LogArea area);

}  // namespace millrace::node
