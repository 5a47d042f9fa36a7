#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/clock.h"
#include "base/random.h"

namespace millrace::sim {

/// What goes wrong in a simulated cluster. Each is counted when it has happened, not when it was
/// tried.
enum class ClusterTrouble : std::uint8_t {
  kKill,
  kPowerCut,
  kAllPowerCut,
  kPause,
  kStop,
  kSlowDisk,
  kFullDisk,
  kFailedSync,
  kNewDisk,
  kDamage,
  kCutStreams,
  kCutFromQuorum,
  kMoveController,
  kMinIsr,
  kDeleteRecords,
  kMovePartition,
  kRottenRecord,
  kElectPreferred,
  kIsolate,
};

struct NamedTrouble {
  ClusterTrouble trouble;
  std::string_view name;
  std::uint32_t percent;     // of the seeds have it ...
  std::uint32_t weight_max;  // ... so often at most, against the others
};
inline constexpr std::array kClusterTroubles{
    NamedTrouble{ClusterTrouble::kKill, "process killed", 70, 8},
    NamedTrouble{ClusterTrouble::kPowerCut, "power of one cut", 60, 8},
    NamedTrouble{ClusterTrouble::kAllPowerCut, "power of all cut", 34, 3},
    NamedTrouble{ClusterTrouble::kPause, "paused", 50, 8},
    NamedTrouble{ClusterTrouble::kStop, "stopped in order", 40, 5},
    NamedTrouble{ClusterTrouble::kSlowDisk, "disk slow", 40, 6},
    NamedTrouble{ClusterTrouble::kFullDisk, "disk full", 30, 4},
    NamedTrouble{ClusterTrouble::kFailedSync, "sync failed", 30, 4},
    NamedTrouble{ClusterTrouble::kNewDisk, "disk exchanged", 35, 4},
    NamedTrouble{ClusterTrouble::kDamage, "log damaged", 30, 4},
    NamedTrouble{ClusterTrouble::kCutStreams, "streams cut", 60, 8},
    NamedTrouble{ClusterTrouble::kCutFromQuorum, "cut from the quorum", 40, 6},
    NamedTrouble{ClusterTrouble::kMoveController, "controller moved", 50, 6},
    NamedTrouble{ClusterTrouble::kMinIsr, "min.insync.replicas altered", 25, 3},
    NamedTrouble{ClusterTrouble::kDeleteRecords, "records deleted", 30, 4},
    NamedTrouble{ClusterTrouble::kMovePartition, "partition moved", 33, 12},
    NamedTrouble{ClusterTrouble::kRottenRecord, "record rotten", 40, 8},
    NamedTrouble{ClusterTrouble::kElectPreferred, "preferred leaders elected", 40, 6},
    NamedTrouble{ClusterTrouble::kIsolate, "reached by clients alone", 30, 6},
};
static_assert([] {
  for (std::size_t i = 0; i < kClusterTroubles.size(); ++i)
    if (kClusterTroubles[i].trouble != static_cast<ClusterTrouble>(i)) return false;
  return kClusterTroubles.back().trouble == ClusterTrouble::kIsolate;
}());

/// How often each happened, by its place in kClusterTroubles.
using TroubleCounts = std::array<std::uint64_t, kClusterTroubles.size()>;

/// Of kClusterTroubles.
using TroubleNames = std::vector<std::string>;

/// What a seed allows to happen: not every run has every kind of trouble. A value.
struct ClusterPlan {
  int brokers = 3;
  std::size_t shards = 1;
  std::int32_t partitions = 1;
  std::int32_t min_isr = 2;
  std::int32_t segment_bytes = 0;
  bool has_retention = false;  // by size
  bool is_compacted = false;
  Duration trouble_time{};
  Duration trouble_interval{};
  Duration producer_pause{};
  Duration delay_max{};          // of messages between replicas
  std::uint32_t lost = 0;        // of 1,000 questions to the quorum
  bool has_group = false;        // of consumers
  bool has_mixed_group = false;  // beside that one, with members of KIP-848
  bool has_transactions = false;
  /// After the trouble, records rot on the disks round after round.
  bool has_rot = false;
  bool has_two_replicas = false;  // only with has_rot
  /// In the end only as many brokers come back as min.insync.replicas asks for.
  bool heals_few = false;
  /// Nothing breaks. Brokers stop in order, one after the other, and leaders change, but only when
  /// every replica is in sync: then what acks=1 has acknowledged stays too.
  bool is_orderly = false;
  std::array<std::uint32_t, kClusterTroubles.size()> weights{};

  static ClusterPlan draw(Random& random);
  /// The same plan, but for these kinds of trouble: to find out what a failure needs.
  [[nodiscard]] ClusterPlan without(const TroubleNames& names) const;
  /// Nothing when this run has no trouble at all.
  [[nodiscard]] std::optional<ClusterTrouble> next(Random& random) const;
  /// Leaves only trouble that operators make.
  void keep_orderly();
  /// Leaves only trouble after which every replica is whole and in sync soon.
  void prepare_rot(bool with_two_replicas);
  [[nodiscard]] bool has(ClusterTrouble trouble) const {
    return weights[static_cast<std::size_t>(trouble)] > 0;
  }
};

}  // namespace millrace::sim
