#pragma once

#include <array>
#include <optional>
#include <string_view>

#include "node/log/log_level.h"

namespace millrace::node {

/// A part of the node whose level can be set by itself, in the order of the names.
enum class LogArea { kAudit, kClients, kGroups, kNode, kPeers, kQuorum, kStorage };

inline constexpr std::array kLogAreas{LogArea::kAudit,  LogArea::kClients, LogArea::kGroups,
                                      LogArea::kNode,   LogArea::kPeers,   LogArea::kQuorum,
                                      LogArea::kStorage};

std::string_view name_of(LogArea area);

/// The area that a source file belongs to, by its folder in node/.
LogArea area_of(std::string_view source_file);

/// Lines of `area` below this are dropped; nothing: the level of the whole node holds. Any thread.
void set_log_level(LogArea area, std::optional<LogLevel> level);
/// What set_log_level() said last.
std::optional<LogLevel> own_log_level(LogArea area);

}  // namespace millrace::node
