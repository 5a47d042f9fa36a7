#pragma once

#include <string>

#include "node/metrics/metrics_text.h"
#include "node/metrics/node_metrics.h"

namespace millrace::node {

/// The part of /metrics about the replicas on this node.
void add_replica_metrics(MetricsText& text, const NodeSample& sample);

/// Renders /metrics/partitions. Every replica reports the metrics of its own log. Metrics of the
/// partition as a whole, such as the ISR size, come from one node only, so that sums over the
/// cluster are correct.
std::string render_partition_metrics(const NodeSample& sample);

}  // namespace millrace::node
