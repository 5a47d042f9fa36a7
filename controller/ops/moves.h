#pragma once

#include <optional>

#include "controller/ops/ops.h"

namespace millrace::controller {

/// Returns the partition with a reassignment to `target` in progress, or already complete if all
/// target replicas are in sync. Errors: kInvalidReplicaAssignment (too many old and new replicas
/// together).
Result<Partition> begin_reassignment(const Context& context, const Topic& topic,
                                     const Partition& state, const std::vector<NodeId>& target);

/// Returns the partition with its reassignment completed: the replicas outside the target are
/// removed, and a removed leader is replaced. Returns nothing if a target replica is not in sync,
/// if no replica can lead, or if no reassignment is in progress.
std::optional<Partition> try_complete_reassignment(const Context& context, const Topic& topic,
                                                   const Partition& partition);

/// Completes the reassignments that had no possible leader when their last replica joined the ISR.
MetadataTransaction complete_reassignments(const Context& context);

}  // namespace millrace::controller
