#pragma once

#include <string>
#include <vector>

#include "cli/apply/live_cluster.h"

namespace millrace::cli {

/// Returns a file that parse_cluster_spec() reads, and whose plan for `live` is empty.
std::string exported_spec(const LiveCluster& live);

/// Warns of retention that topics inherit from settings of this cluster: in another one, the same
/// file could keep fewer records.
std::vector<std::string> inherited_retention_warnings(const LiveCluster& live);

}  // namespace millrace::cli
