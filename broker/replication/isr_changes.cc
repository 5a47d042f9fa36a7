#include "broker/replication/isr_changes.h"

#include <algorithm>

#include "broker/planted.h"
#include "broker/replication/leader_and_isr.h"

namespace millrace::broker {

namespace {

bool has_caught_up(const IsrMembership& now, const FollowerStatus& follower) {
  if (planted(Bug::kJoinsTooEarly)) return follower.may_join;
  return follower.may_join && follower.acked_end >= now.high_watermark &&
         follower.acked_end >= now.epoch_start;
}

}  // namespace

std::optional<std::vector<NodeId>> wanted_isr(const IsrMembership& now,
                                              std::span<const FollowerStatus> followers,
                                              const IsrLimits& limits) {
  const auto keeps_up = [&](const FollowerStatus& follower, Duration behind_max) {
    return contains(now.isr, follower.id) ? follower.behind <= behind_max
                                          : has_caught_up(now, follower);
  };
  const auto members_within = [&](Duration behind_max, bool takes_slow) {
    std::vector<NodeId> members{now.leader};
    for (const auto& follower : followers) {
      if (keeps_up(follower, behind_max) && (takes_slow || !follower.is_slow))
        members.push_back(follower.id);
    }
    return members;
  };
  auto members = members_within(limits.stall_max, false);
  if (static_cast<std::int64_t>(members.size()) < now.isr_min)
    members = members_within(limits.lag_max, true);
  const bool is_same = members.size() == now.isr.size() &&
                       std::all_of(members.begin(), members.end(),
                                   [&](NodeId node) { return contains(now.isr, node); });
  if (is_same) return std::nullopt;
  return members;
}

}  // namespace millrace::broker
