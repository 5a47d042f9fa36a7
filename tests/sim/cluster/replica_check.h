#pragma once

#include "tests/sim/cluster/sim_cluster.h"

namespace millrace::sim {

/// I4: below both high watermarks, two replicas are the same.
void compare_replicas(SimCluster& cluster);

/// T9: the same records give the same open transactions, whether a replica has appended them,
/// copied them from a compacted log, or read them after a restart.
void compare_open_transactions(SimCluster& cluster);

/// Whether every replica on a running broker has caught up with its leader.
[[nodiscard]] bool has_converged(const SimCluster& cluster);

}  // namespace millrace::sim
