#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "base/clock.h"
#include "base/ids.h"

/// The leader's decision which followers join or leave the ISR of a partition. Pure functions.
namespace millrace::broker {

/// The state of one follower, as input to wanted_isr().
struct FollowerStatus {
  NodeId id;
  /// Whether the follower may join the ISR: it is attached with its registered broker epoch, its
  /// broker is not fenced, and its rejoin delay has passed.
  bool may_join = false;
  Offset acked_end;
  /// How long the follower has lacked records; 0 if it has all.
  Duration behind{0};
  /// The follower's disk is slow, so it is in the ISR only if min.insync.replicas requires it.
  bool is_slow = false;
};

struct IsrLimits {
  Duration lag_max;  // replica.lag.time.max.ms
  /// The lag limit while min.insync.replicas other replicas are in sync. Shorter than `lag_max`,
  /// because producers wait for a lagging member.
  Duration stall_max;
};

struct IsrMembership {
  NodeId leader;
  std::span<const NodeId> isr;  // committed
  std::int32_t isr_min = 1;
  /// A follower joins only if it has all records below both offsets: the committed records, and
  /// those of earlier leaders.
  Offset high_watermark;
  Offset epoch_start;
};

/// Returns the ISR that the leader wants: the leader first, then the other members in the order of
/// `followers`. Returns nothing if the wanted ISR has the same members as the committed ISR.
std::optional<std::vector<NodeId>> wanted_isr(const IsrMembership& now,
                                              std::span<const FollowerStatus> followers,
                                              const IsrLimits& limits);

}  // namespace millrace::broker
