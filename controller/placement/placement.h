#pragma once

#include <cstdint>
#include <vector>

#include "base/result.h"
#include "controller/election/leader_choice.h"
#include "controller/metadata/image.h"

namespace millrace::controller {

/// Replicas for `count` new partitions of `topic` (nullptr: a new one): one on a broker that
/// serves, several on any that are registered; see spread(). Errors: kInvalidReplicationFactor when
/// the factor is below 1 or above the number of brokers, when there can be one replica only (see
/// why_one_replica()), or no broker serves. Cordoned brokers count only for a topic that
/// `is_essential`, and only if there are too few others.
Result<std::vector<std::vector<NodeId>>> place(const MetadataImage& image, const Topic* topic,
                                               std::int32_t count, std::int32_t replication_factor,
                                               bool is_essential = false);

/// Errors: kInvalidReplicaAssignment: empty, unknown or repeated brokers, several replicas where
/// there can be one only, a cordoned broker that is not among the `current` replicas.
Status check_assignment(const MetadataImage& image, const std::vector<NodeId>& replicas,
                        const SmallList<NodeId, 4>& current = {});

/// A new partition led by a replica that serves; those that do not are not in its ISR.
Partition new_partition(const MetadataImage& image, std::vector<NodeId> replicas,
                        std::int32_t min_isr, const LeaderChoice& choice = {});

}  // namespace millrace::controller
