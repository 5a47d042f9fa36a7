#pragma once

#include <string>

#include "node/metrics/node_metrics.h"

namespace millrace::node {

/// Renders /metrics/groups: the groups that this node coordinates, under the metric names of
/// kafka_exporter. An unknown lag is left out.
std::string render_group_metrics(const NodeSample& sample);

}  // namespace millrace::node
