#include "node/log/log_area.h"

#include <atomic>
#include <utility>

namespace millrace::node {
namespace {

constexpr std::pair<std::string_view, LogArea> kFolders[] = {
    {"audit", LogArea::kAudit},        {"kafka_listener", LogArea::kClients},
    {"groups", LogArea::kGroups},      {"peer", LogArea::kPeers},
    {"replication", LogArea::kPeers},  {"quorum", LogArea::kQuorum},
    {"metadata", LogArea::kQuorum},    {"metadata_log", LogArea::kQuorum},
    {"partitions", LogArea::kStorage}, {"writer", LogArea::kStorage},
    {"compaction", LogArea::kStorage},
};

constexpr int kNone = -1;

std::atomic<int>& own_level(LogArea area) {
  static std::array<std::atomic<int>, kLogAreas.size()> levels{kNone, kNone, kNone, kNone,
                                                               kNone, kNone, kNone};
  return levels[static_cast<std::size_t>(area)];
}

}  // namespace

std::string_view name_of(LogArea area) {
  switch (area) {
    case LogArea::kAudit:
      return "audit";
    case LogArea::kClients:
      return "clients";
    case LogArea::kGroups:
      return "groups";
    case LogArea::kNode:
      return "node";
    case LogArea::kPeers:
      return "peers";
    case LogArea::kQuorum:
      return "quorum";
    case LogArea::kStorage:
      break;
  }
  return "storage";
}

LogArea area_of(std::string_view source_file) {
  constexpr std::string_view kNodeFolder = "node/";
  const auto at = source_file.rfind(kNodeFolder);
  if (at == std::string_view::npos) return LogArea::kNode;
  const auto rest = source_file.substr(at + kNodeFolder.size());
  const auto folder = rest.substr(0, rest.find('/'));
  for (const auto& [name, area] : kFolders) {
    if (name == folder) return area;
  }
  return LogArea::kNode;
}

void set_log_level(LogArea area, std::optional<LogLevel> level) {
  own_level(area) = level ? static_cast<int>(*level) : kNone;
}

std::optional<LogLevel> own_log_level(LogArea area) {
  const int level = own_level(area);
  return level == kNone ? std::nullopt : std::optional(static_cast<LogLevel>(level));
}

}  // namespace millrace::node
