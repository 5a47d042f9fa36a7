#pragma once

#include "node/metrics/metrics_text.h"
#include "node/metrics/node_metrics.h"

namespace millrace::node {

/// Adds the memory by purpose, and the counts of what the budgets have evicted or refused.
void add_memory_metrics(MetricsText& text, const NodeSample& sample);

}  // namespace millrace::node
