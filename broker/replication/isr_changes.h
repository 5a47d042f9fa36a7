#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "base/clock.h"
#include "base/ids.h"

/// Who joins or leaves the in-sync replicas of a partition, as its leader sees it. Pure.
namespace millrace::broker {

/// One follower at the moment of the decision.
struct FollowerStanding {
  NodeId id;
  /// Attached by the incarnation that is registered and not fenced, and not held off.
  bool may_join = false;
  Offset acked_end;
  /// How long it has not had everything; 0 when it has.
  Duration behind{0};
  /// Its disk is slow: it is a member only where too few others are.
  bool is_slow = false;
};

struct IsrLimits {
  Duration lag_max;  // replica.lag.time.max.ms
  /// A member may be this far behind while enough others are in sync: producers wait for it.
  Duration stall_max;
};

struct IsrMembership {
  NodeId leader;
  std::span<const NodeId> isr;  // committed
  std::int32_t isr_min = 1;
  /// A follower that joins has everything below both: what is committed, and what earlier leaders
  /// left.
  Offset high_watermark;
  Offset epoch_start;
};

/// The members that the leader wants, itself first, then in the order of `followers`; nothing when
/// they are the committed ones. The leader is always one.
std::optional<std::vector<NodeId>> wanted_isr(const IsrMembership& now,
                                              std::span<const FollowerStanding> followers,
                                              const IsrLimits& limits);

}  // namespace millrace::broker
