#pragma once

#include "cli/placement/run_reassignments.h"

namespace millrace::cli {

/// The reassignments that remove all replicas from some nodes.
struct DrainPlan {
  std::vector<PlacedPartition> moves;
  /// Partitions for which no other node is available. Their replicas stay, but a replica on another
  /// node, if there is one, becomes the preferred leader.
  std::vector<PlacedPartition> stuck;
  /// Partitions whose in-sync replicas are all on the drained nodes, and cannot be copied while
  /// those nodes are down.
  std::vector<PlacedPartition> unavailable;
};
DrainPlan plan_drain(const ClusterPlacement& placement, const std::vector<NodeId>& nodes);

/// Reassigns the partitions that can be moved, and reports the others as errors.
Outcome drain(Context& context, Client& client, const std::vector<NodeId>& nodes,
              const ReassignOptions& how);

}  // namespace millrace::cli
