#pragma once

#include "health/cluster_snapshot.h"
#include "health/reasons.h"

namespace millrace::health {

/// The checks of cluster health that use what each node reports about its links to the others.

[[nodiscard]] bool is_link_broken_to(const ClusterSnapshot& cluster, NodeId node);

/// link_broken: two nodes that both run do not reach each other. The reasons are about as few nodes
/// as cover all such links.
HealthReasons broken_links(const ClusterSnapshot& cluster);

/// node_unreachable: a broker that is not fenced yet has sent no report, and no node reaches it.
HealthReasons silent_brokers(const ClusterSnapshot& cluster);

/// link_slow: round trips between two nodes are slow.
HealthReasons slow_links(const ClusterSnapshot& cluster);

/// metadata_differs: two nodes have different histories, or different images at one offset.
HealthReasons differing_metadata(const ClusterSnapshot& cluster);

/// voter_missing: a voter has never registered as a broker. Reported only if nodes report links,
/// because the voters of Apache Kafka need not be brokers.
HealthReasons unregistered_voters(const ClusterSnapshot& cluster);

/// Replaces the advice to start a fenced node or a missing voter where the links say more.
void correct_advice_for_silent_nodes(const ClusterSnapshot& cluster, HealthReasons& reasons);

}  // namespace millrace::health
