#pragma once

#include "node/metrics/metrics_text.h"
#include "node/metrics/node_metrics.h"

namespace millrace::node {

/// Adds the metrics about disk, retention and load to /metrics: how much capacity is left, and how
/// long the free disk space will last.
void add_capacity_metrics(MetricsText& text, const NodeSample& sample);

}  // namespace millrace::node
