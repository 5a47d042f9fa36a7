#pragma once

#include "node/metrics/metrics_text.h"
#include "node/metrics/node_metrics.h"

namespace millrace::node {

/// Adds the metrics of the share-partitions that this node serves as their leader.
void add_share_metrics(MetricsText& text, const NodeSample& sample);

}  // namespace millrace::node
