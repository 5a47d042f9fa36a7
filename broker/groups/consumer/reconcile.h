#pragma once

#include <absl/functional/function_ref.h>

#include <optional>

#include "broker/groups/consumer/consumer_member.h"

/// One step of a member towards its target assignment. Pure.
namespace millrace::broker {

/// The epoch and the owned partitions that a member reports in a request.
struct MemberReport {
  MemberEpoch epoch;
  std::optional<PartitionSet> owned;  // not set: the request omits them
};

/// Returns the member's next assignment. A member first revokes the partitions that are not in its
/// target, and keeps its epoch meanwhile. Then the member moves to the target epoch and gets each
/// target partition that no other member holds.
MemberAssignment reconcile(const MemberAssignment& current, const MemberReport& report,
                           GroupEpoch target_epoch, const PartitionSet& target,
                           absl::FunctionRef<bool(const TopicPartitionId&)> is_held_by_another);

}  // namespace millrace::broker
