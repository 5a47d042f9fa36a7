#pragma once

#include "node/metrics/metrics_text.h"
#include "node/metrics/node_metrics.h"

namespace millrace::node {

/// Adds the metrics of mirrors. Those of a topic cover the partitions that this node leads.
void add_mirror_metrics(MetricsText& text, const NodeSample& sample);

}  // namespace millrace::node
