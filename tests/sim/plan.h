#pragma once

#include <array>
#include <cstdint>
#include <optional>

#include "base/clock.h"
#include "base/random.h"

namespace millrace::sim {

/// What the world does to nodes, network and disks.
enum class Trouble : std::uint8_t {
  kCrash,
  kLeave,
  kAllLosePower,
  kPause,
  kCut,
  kMend,
  kBadNetwork,
  kSlowDisk,
  kLostDisk,
  kFailingWrite,
  kFailingSync,
  kFullDisk,
  kFlippedBit,
  kClockRate,
  kWallClock,
  kTransfer,
  kFalseAlarm,
  kFormattedAgain,
};
inline constexpr std::size_t kTroubles = 18;

/// What a seed allows to happen: not every run has every kind of trouble, and each has its own
/// share, so that some runs are full of what others never see. A value.
struct Plan {
  int voters = 3;
  int observers = 0;
  bool membership = false;
  bool snapshots = false;
  bool mute_leaders = false;
  bool has_node_timeouts =
      false;  // instead of raft::Config's short ones, which give more elections
  Duration save_max{};
  Duration trouble_interval{};
  Duration client_interval{};
  /// How often each kind comes up, against the others; 0: never in this run.
  std::array<std::uint32_t, kTroubles> weights{};

  static Plan draw(Random& random);

  /// Nothing when this run has no trouble at all.
  [[nodiscard]] std::optional<Trouble> next(Random& random) const;
};

}  // namespace millrace::sim
