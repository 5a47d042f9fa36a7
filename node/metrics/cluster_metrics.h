#pragma once

#include "node/metrics/metrics_text.h"
#include "node/metrics/node_metrics.h"

namespace millrace::node {

/// The part of /metrics that follows from this node's copy of the metadata. What dashboards sum
/// over the nodes comes from the active controller alone.
void add_cluster_metrics(MetricsText& text, const NodeSample& sample);

}  // namespace millrace::node
