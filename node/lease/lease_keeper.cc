#include "node/lease/lease_keeper.h"

#include <algorithm>

#include "broker/planted.h"
#include "controller/metadata/codec.h"

namespace millrace::node {
namespace {

/// A lease lasts this share of its nominal time, in case the controller's clock runs faster.
constexpr int kLeasePercent = 97;

bool is_confirmed(Offset confirms_from, Offset published_end) {
  return confirms_from != kNoOffset &&
         (confirms_from <= published_end || planted(broker::Bug::kNewerEpochIgnored));
}

}  // namespace

LeaseKeeper::LeaseKeeper(const PeerMonitor& peers, Duration session_timeout)
    : peers_(peers),
      session_timeout_(session_timeout),
      duration_(std::min(kLeaseTime, session_timeout) * kLeasePercent / 100) {}

void LeaseKeeper::on_heartbeat(MonotonicTime sent_at, Offset metadata_end) {
  if (sent_at < heartbeat_at_) return;
  if (sent_at - heartbeat_at_ >= duration_) heartbeats_since_ = sent_at;
  heartbeat_at_ = sent_at;
  heartbeat_end_ = metadata_end;
}

std::optional<broker::Lease> LeaseKeeper::update(std::span<const NodeId> voters,
                                                 Offset published_end, MonotonicTime now) {
  broker::Lease lease{.stopped = stopped_};
  for (const auto& [node, peer] : peers_.peers()) {
    if (may_report(node)) lease.reachable_until[node] = peer.last_contact() + duration_;
    if (peer.as_of && !peer.has_other_metadata &&
        is_confirmed(peer.status.confirms_from, published_end))
      lease.confirmed_until[node] = *peer.as_of + duration_;
  }
  if (heartbeat_end_ <= published_end)
    expires_at_ = std::max(expires_at_, heartbeat_at_ + duration_);
  renew_by_voters(voters, lease, published_end, now);
  lease.expires_at = expires_at_;
  if (lease == last_) return std::nullopt;
  last_ = lease;
  return lease;
}

/// Nobody is elected while a majority of the voters has no leader, and one of that majority knows
/// of each election before.
void LeaseKeeper::renew_by_voters(std::span<const NodeId> voters, const broker::Lease& lease,
                                  Offset published_end, MonotonicTime now) {
  std::vector<MonotonicTime> deadlines;
  for (const NodeId voter : voters) {
    if (voter == peers_.self()) {
      if (peers_.quorum().is_leaderless_voter &&
          is_confirmed(peers_.confirms_from(voter), published_end))
        deadlines.push_back(now + duration_);
    } else if (lease.confirmed_until.contains(voter) &&
               peers_.peers().at(voter).status.is_leaderless_voter) {
      deadlines.push_back(lease.confirmed_until.at(voter));
    }
  }
  const std::size_t majority = planted(broker::Bug::kMinorityConfirms) ? 1 : voters.size() / 2 + 1;
  if (deadlines.size() < majority) return;
  std::ranges::sort(deadlines, std::greater());
  expires_at_ = std::max(expires_at_, deadlines[majority - 1]);
}

/// Whether the controller would act on a report that the node is unreachable.
bool LeaseKeeper::may_report(NodeId node) const {
  const controller::Broker* const broker = peers_.image().broker(node);
  return peers_.image().version_level() >= controller::kZoneFaultsVersion && broker != nullptr &&
         !broker->fenced;
}

/// Time in which this node did not reach the controller either does not count: after a long pause,
/// it would report all nodes.
std::vector<NodeId> LeaseKeeper::unreachable_brokers() const {
  const Duration silence_min = std::max(duration_, session_timeout_ * 3 / 4);
  std::vector<NodeId> nodes;
  for (const auto& [node, peer] : peers_.peers()) {
    if (may_report(node) &&
        heartbeat_at_ - std::max(peer.last_contact(), heartbeats_since_) >= silence_min)
      nodes.push_back(node);
  }
  return nodes;
}

}  // namespace millrace::node
