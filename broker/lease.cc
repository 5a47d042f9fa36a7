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

}  // namespace millrace::broker
