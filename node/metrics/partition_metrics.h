#pragma once

#include <string>

#include "node/metrics/metrics_text.h"
#include "node/metrics/node_metrics.h"

namespace millrace::node {

/// The part of /metrics about the replicas on this node.
void add_replica_metrics(MetricsText& text, const NodeSample& sample);

/// Renders /metrics/partitions. Every replica reports the metrics of its log. Those of the
/// partition are reported only once, so that sums over the cluster are right.
std::string render_partition_metrics(const NodeSample& sample);

}  // namespace millrace::node
