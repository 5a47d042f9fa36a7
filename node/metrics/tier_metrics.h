#pragma once

#include "node/metrics/metrics_text.h"
#include "node/metrics/node_metrics.h"

namespace millrace::node {

/// Adds nothing on a node without a bucket or tiered partitions.
void add_tier_metrics(MetricsText& text, const NodeSample& sample);

}  // namespace millrace::node
