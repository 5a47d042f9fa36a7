#pragma once

#include "health/reasons.h"

/// The turn for maintenance. All functions are pure.
namespace millrace::health {

/// maintenance: a node holds the turn. `except` is not reported.
HealthReasons maintenance_turn(const ClusterSnapshot& cluster, NodeId except = kNoNode);

/// Returns why `node` should not get the turn. The controller checks the metadata again when it
/// grants the turn, but it does not see what the nodes report. The node's own problems are no
/// obstacle, because its maintenance may be the remedy.
HealthReasons reasons_against_maintenance(NodeId node, const ClusterSnapshot& cluster,
                                          bool accepts_downtime);

/// Returns why `node` should keep the turn: it is fenced, or a replica of it is not in sync.
HealthReasons reasons_to_keep_turn(NodeId node, const ClusterSnapshot& cluster);

}  // namespace millrace::health
