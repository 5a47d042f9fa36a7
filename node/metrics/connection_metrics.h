#pragma once

#include "node/metrics/metrics_text.h"
#include "node/metrics/node_metrics.h"

namespace millrace::node {

/// Adds the metrics about client connections and request latencies to /metrics.
void add_connection_metrics(MetricsText& text, const NodeSample& sample);

}  // namespace millrace::node
