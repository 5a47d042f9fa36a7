#pragma once

#include "node/metrics/metrics_text.h"
#include "node/metrics/node_metrics.h"

namespace millrace::node {

/// The part of /metrics about disk, retention and load: how much room is left, and for how long.
void add_capacity_metrics(MetricsText& text, const NodeSample& sample);

}  // namespace millrace::node
