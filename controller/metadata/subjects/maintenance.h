#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "base/ids.h"
#include "controller/metadata/subjects/kinds.h"

namespace millrace::controller {

inline constexpr std::int16_t kMaintenanceVersion = 6;
inline constexpr std::size_t kMaintenanceReasonBytesMax = 200;

/// The right of one node to stop (docs/decisions/0051-nodes-take-turns.md).
struct MaintenanceTurn {
  NodeId node;
  /// The metadata offset of the latest grant. A request to end the turn names it, so that a delayed
  /// one cannot end a later turn of the same node.
  Offset grant = kNoOffset;
  TimestampMs since = kNoTimestamp;  // of the first grant
  std::string reason{};
  bool is_forced = false;  // the holder needs no healthy cluster

  friend bool operator==(const MaintenanceTurn&, const MaintenanceTurn&) = default;
};

/// Replaces the turn, or ends it.
struct MaintenanceRecord {
  std::optional<MaintenanceTurn> turn;

  static const RecordKind<MaintenanceRecord> kKind;
  friend bool operator==(const MaintenanceRecord&, const MaintenanceRecord&) = default;
};

struct AlterMaintenance {
  /// The numbers travel between nodes.
  enum class Action : std::uint8_t { kBegin = 0, kEnd = 1 };

  Action action = Action::kBegin;
  /// kBegin ignores `grant`. kEnd uses only `node`, `grant` and `is_forced`.
  MaintenanceTurn turn{};
  /// kBegin: topics, or a quorum, with too few replicas to spare the node are no obstacle.
  bool accepts_downtime = false;

  static const CommandKind<AlterMaintenance> kKind;
  friend bool operator==(const AlterMaintenance&, const AlterMaintenance&) = default;
};

struct MaintenanceImage {
  using Records = TypeList<MaintenanceRecord>;
  using Commands = TypeList<AlterMaintenance>;

  std::optional<MaintenanceTurn> turn;
};

}  // namespace millrace::controller
