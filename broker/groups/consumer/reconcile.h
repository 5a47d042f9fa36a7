#pragma once

#include <absl/functional/function_ref.h>

#include <optional>

#include "broker/groups/consumer/consumer_member.h"

/// One step of a member towards its target assignment. Pure.
namespace millrace::broker {

/// What a request says about its sender.
struct MemberReport {
  MemberEpoch epoch;
  std::optional<PartitionSet> owned;  // not set: it did not say
};

/// A member first gives up what the target takes from it, and keeps its epoch meanwhile. Then it
/// moves to the target epoch and gets those partitions of the target that nobody else holds.
MemberAssignment reconcile(const MemberAssignment& current, const MemberReport& report,
                           GroupEpoch target_epoch, const PartitionSet& target,
                           absl::FunctionRef<bool(const TopicPartitionId&)> is_held_by_another);

}  // namespace millrace::broker
