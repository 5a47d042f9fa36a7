#pragma once

#include "node/metrics/metrics_text.h"
#include "node/metrics/node_metrics.h"

namespace millrace::node {

/// Adds the metrics that are derived from this node's copy of the cluster metadata to /metrics.
/// Only the active controller reports the values that dashboards sum over all nodes.
void add_cluster_metrics(MetricsText& text, const NodeSample& sample);

}  // namespace millrace::node
