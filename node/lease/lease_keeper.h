#pragma once

#include <optional>
#include <span>
#include <vector>

#include "broker/lease.h"
#include "node/lease/peer_monitor.h"

namespace millrace::node {

/// How long a confirmation lasts, unless the broker's session is shorter.
inline constexpr Duration kLeaseTime = std::chrono::seconds(3);

/// Turns the confirmations of the controller and of other nodes into the lease that this node's
/// shards obey (docs/decisions/0017-leadership-is-a-lease.md). Has no I/O and no clock.
///
/// Owner: BrokerLife, on the metadata loop.
/// Invariant: a confirmation counts from the time of the request that it responds to, and only once
/// the shards have the metadata that it presumes.
class LeaseKeeper {
 public:
  /// `peers` outlives the keeper.
  LeaseKeeper(const PeerMonitor& peers, Duration session_timeout);

  /// The controller, whose metadata ended at `metadata_end`, has accepted the heartbeat of
  /// `sent_at`.
  void on_heartbeat(MonotonicTime sent_at, Offset metadata_end);
  /// See Lease::stopped.
  void set_stopped(std::vector<NodeId> nodes) { stopped_ = std::move(nodes); }
  /// Returns the lease if it has changed. The shards have the metadata below `published_end`.
  std::optional<broker::Lease> update(std::span<const NodeId> voters, Offset published_end,
                                      MonotonicTime now);
  [[nodiscard]] bool is_expired(MonotonicTime now) const { return now >= expires_at_; }
  /// See BrokerHeartbeat::unreachable.
  [[nodiscard]] std::vector<NodeId> unreachable_brokers() const;

 private:
  void renew_by_voters(std::span<const NodeId> voters, const broker::Lease& lease,
                       Offset published_end, MonotonicTime now);
  [[nodiscard]] bool may_report(NodeId node) const;

  const PeerMonitor& peers_;
  const Duration session_timeout_;
  const Duration duration_;
  MonotonicTime expires_at_;
  MonotonicTime heartbeat_at_;
  Offset heartbeat_end_{INT64_MAX};
  MonotonicTime heartbeats_since_;  // no gap between accepted heartbeats was as long as a lease
  std::vector<NodeId> stopped_;
  broker::Lease last_;
};

}  // namespace millrace::node
