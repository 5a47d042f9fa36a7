#pragma once

#include <vector>

#include "health/cluster_snapshot.h"

namespace millrace::controller {
class MetadataImage;
}

namespace millrace::health {

/// The brokers, quorum and topics of a snapshot, from a node's metadata image. `quorum_leader` is
/// kNoNode if the node knows no leader.
///
/// The image has neither the roles nor the fetch times of the voters, so exactly the fenced voters
/// are unavailable. It has min.insync.replicas only as far as it is in force, which is at most the
/// number of replicas.
ClusterSnapshot snapshot_of_image(const controller::MetadataImage& image,
                                  const std::vector<NodeId>& voters, NodeId quorum_leader);

}  // namespace millrace::health
