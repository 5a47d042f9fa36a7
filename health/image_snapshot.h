#pragma once

#include <vector>

#include "health/cluster_snapshot.h"

namespace millrace::controller {
class MetadataImage;
struct Topic;
}  // namespace millrace::controller

namespace millrace::health {

/// Returns a snapshot with only the brokers, quorum and topics, taken from a node's metadata image.
/// `quorum_leader` is kNoNode if the node knows no leader.
///
/// The image has neither the roles nor the fetch times of the voters, so a voter counts as
/// unavailable only if its broker is fenced. The image has only the effective min.insync.replicas,
/// which is at most the number of replicas.
ClusterSnapshot snapshot_of_image(const controller::MetadataImage& image,
                                  const std::vector<NodeId>& voters, NodeId quorum_leader);

/// The parts of that snapshot, for a caller that keeps one up to date.
std::vector<BrokerState> brokers_of_image(const controller::MetadataImage& image);
TopicState topic_state_of(const controller::Topic& topic);

}  // namespace millrace::health
