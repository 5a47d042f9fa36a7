#include "broker/groups/consumer/reconcile.h"

#include <algorithm>

namespace millrace::broker {

namespace {

bool may_own_any(const MemberReport& report, const HeldPartitions& partitions) {
  return std::ranges::any_of(partitions, [&](const auto& each) {
    return !report.owned || std::ranges::binary_search(*report.owned, each.first);
  });
}

}  // namespace

MemberAssignment reconcile(const MemberAssignment& current, const MemberReport& report,
                           GroupEpoch target_epoch, const PartitionSet& target,
                           absl::FunctionRef<bool(const TopicPartitionId&)> is_held_by_another) {
  using State = MemberAssignment::State;
  if (may_own_any(report, current.revoking)) return current;
  MemberAssignment next{target_epoch, current.previous_epoch, State::kStable, {}, {}};
  for (const auto& each : current.assigned)
    (std::ranges::binary_search(target, each.first) ? next.assigned : next.revoking).insert(each);
  if (may_own_any(report, next.revoking)) {
    next.state = State::kUnrevoked;
    // A new epoch fences commits for the partitions that the member has just revoked.
    next.epoch =
        current.revoking.empty() ? current.epoch : std::min(current.epoch + 1, target_epoch);
  } else {
    next.revoking.clear();
    for (const TopicPartitionId& id : target) {
      if (next.assigned.contains(id)) continue;
      if (is_held_by_another(id)) {
        next.state = State::kUnreleased;
      } else {
        next.assigned.emplace(id, target_epoch);
      }
    }
  }
  if (next.epoch != current.epoch) next.previous_epoch = report.epoch;
  return next;
}

}  // namespace millrace::broker
