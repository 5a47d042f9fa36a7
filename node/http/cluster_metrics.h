#pragma once

#include "node/http/metrics_text.h"
#include "node/http/node_metrics.h"

namespace millrace::node {

/// The part of /metrics that follows from this node's copy of the metadata. What dashboards sum
/// over the nodes comes from the active controller alone.
void add_cluster_metrics(MetricsText& text, const NodeSample& sample);

}  // namespace millrace::node
