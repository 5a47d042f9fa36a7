#pragma once

#include <map>
#include <span>
#include <vector>

#include "base/clock.h"
#include "base/ids.h"

namespace millrace::broker {

/// Which of a node's leaderships are certain at one moment
/// (docs/decisions/0017-leadership-is-a-lease.md).
struct LeaseState {
  /// Neither the controller nor a majority of voters without one has confirmed the node lately.
  bool is_expired = false;
  std::vector<NodeId> confirming{};  // while it is expired: the nodes that know of no newer leader
  std::vector<NodeId> unreachable{};
  std::vector<NodeId> stopped{};  // while it is expired: the nodes whose processes have ended
  bool awaits_renewal = false;    // see kLeaseRenewalTime

  /// Whether `node` may have begun to lead a partition without this node's knowledge.
  [[nodiscard]] bool doubts(NodeId node) const;
  /// Whether the leader of a partition with these replicas has to stop acknowledging.
  [[nodiscard]] bool may_be_replaced(NodeId leader, std::span<const NodeId> replicas,
                                     std::span<const NodeId> isr, std::span<const NodeId> elr,
                                     std::int32_t min_isr) const;

  friend bool operator==(const LeaseState&, const LeaseState&) = default;
};

/// The deadlines from which a LeaseState follows. Each shard compares them with its own clock, so
/// that a lease ends on time even if the process was paused.
struct Lease {
  MonotonicTime expires_at = MonotonicTime::max();
  std::map<NodeId, MonotonicTime> confirmed_until{};
  std::map<NodeId, MonotonicTime> reachable_until{};  // other nodes count as reachable
  std::vector<NodeId> stopped{};                      // their peer ports refuse connections

  [[nodiscard]] LeaseState state_at(MonotonicTime now) const;
  /// The first time after `now` at which the state may differ.
  [[nodiscard]] MonotonicTime next_change(MonotonicTime now) const;

  friend bool operator==(const Lease&, const Lease&) = default;
};

/// How long a shard waits for a renewal after it has noticed the loss of the lease. Meanwhile it
/// holds appends and closes no connection. The controller elects no successor sooner.
inline constexpr std::chrono::seconds kLeaseRenewalTime{2};

/// Follows a Lease on one shard's clock. Owned by the Shard.
class LeaseTracker {
 public:
  void set_lease(Lease lease) { lease_ = std::move(lease); }
  /// Returns the state at `now`.
  LeaseState update(MonotonicTime now);
  /// The time at which update() has to be called again.
  [[nodiscard]] MonotonicTime next_change() const { return next_change_; }

 private:
  Lease lease_;
  LeaseState last_;
  MonotonicTime renewal_deadline_;
  MonotonicTime next_change_ = MonotonicTime::max();
};

}  // namespace millrace::broker
