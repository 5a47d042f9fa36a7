#include "broker/lease.h"

#include <algorithm>

#include "broker/planted.h"
#include "controller/metadata/leadership.h"

namespace millrace::broker {

bool LeaseState::doubts(NodeId node) const {
  if (planted(Bug::kAnyNodeConfirms) && !confirming.empty()) return false;
  return is_expired && std::ranges::count(confirming, node) == 0;
}

bool LeaseState::may_be_replaced(NodeId leader, std::span<const NodeId> replicas,
                                 std::span<const NodeId> isr, std::span<const NodeId> elr,
                                 std::int32_t min_isr) const {
  const auto may_lead = [&](NodeId node) { return node != leader && doubts(node); };
  if (std::ranges::any_of(isr, may_lead) || std::ranges::any_of(elr, may_lead)) return true;
  return controller::is_cut_off_from_isr(replicas, isr, min_isr, unreachable) &&
         !planted(Bug::kCutOffLeaderGoesOn);
}

LeaseState Lease::state_at(MonotonicTime now) const {
  LeaseState state{.is_expired = now >= expires_at};
  for (const auto& [node, until] : confirmed_until) {
    if (state.is_expired && now < until) state.confirming.push_back(node);
  }
  for (const auto& [node, until] : reachable_until) {
    if (now >= until) state.unreachable.push_back(node);
  }
  if (state.is_expired) state.stopped = stopped;
  return state;
}

MonotonicTime Lease::next_change(MonotonicTime now) const {
  MonotonicTime next = now < expires_at ? expires_at : MonotonicTime::max();
  for (const auto* deadlines : {&confirmed_until, &reachable_until}) {
    for (const auto& [node, until] : *deadlines) {
      if (now < until) next = std::min(next, until);
    }
  }
  return next;
}

LeaseState LeaseTracker::update(MonotonicTime now) {
  LeaseState state = lease_.state_at(now);
  // The time counts from now, because a process that was paused has had no chance of a renewal.
  const bool has_new_loss = state.is_expired || last_.is_expired
                                ? !last_.is_expired
                                : !std::ranges::includes(last_.unreachable, state.unreachable);
  // A node that was stopped is probably about to restore the quorum.
  const bool has_returning_node =
      state.is_expired && !std::ranges::includes(state.stopped, last_.stopped);
  if (has_new_loss || has_returning_node) renewal_deadline_ = now + kLeaseRenewalTime;
  state.awaits_renewal =
      (state.is_expired || !state.unreachable.empty()) && now < renewal_deadline_;
  next_change_ = lease_.next_change(now);
  if (state.awaits_renewal) next_change_ = std::min(next_change_, renewal_deadline_);
  return last_ = std::move(state);
}

}  // namespace millrace::broker
