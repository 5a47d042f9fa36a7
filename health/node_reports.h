#pragma once

#include <string>

#include "health/reasons.h"

/// Takes the nodes' reports into a snapshot, for the `millrace` command and the console alike.
namespace millrace::health {

/// These require a snapshot with its topics. Replicas of other topics are ignored.
void add_node_report(NodeId node, const NodeHealth& report, ClusterSnapshot& cluster);
/// `why` is the error of the request for the report.
void add_unreachable_node(NodeId node, std::string why, ClusterSnapshot& cluster);
void remove_node_reports(ClusterSnapshot& cluster);

/// The findings of all nodes that are warnings, or those that are not.
HealthReasons node_findings(const std::map<NodeId, NodeCondition>& nodes, bool are_warnings);

/// writes_refused: an in-sync replica is unreachable. Requires: the quorum has no leader. No ISR
/// can shrink then, so the metadata does not show that writes fail.
HealthReasons stuck_partitions(const ClusterSnapshot& cluster);

}  // namespace millrace::health
