#pragma once

#include <string>

#include "node/metrics/node_metrics.h"

namespace millrace::node {

/// The page /metrics/groups: of the groups that this node coordinates, under the names of
/// kafka_exporter. A lag that is not known is left out.
std::string render_group_metrics(const NodeSample& sample);

}  // namespace millrace::node
