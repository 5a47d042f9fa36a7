#pragma once

#include "node/metrics/metrics_text.h"
#include "node/metrics/node_metrics.h"

namespace millrace::node {

/// The part of /metrics about the connections of clients and the times of their requests.
void add_connection_metrics(MetricsText& text, const NodeSample& sample);

}  // namespace millrace::node
