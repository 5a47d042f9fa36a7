#pragma once

#include "node/metrics/metrics_text.h"
#include "node/metrics/node_metrics.h"

namespace millrace::node {

/// The part of /metrics that is derived from this node's copy of the metadata. Only the active
/// controller reports the values that dashboards sum over all nodes.
void add_cluster_metrics(MetricsText& text, const NodeSample& sample);

}  // namespace millrace::node
