#pragma once

#include <string>

#include "node/metrics/metrics_text.h"
#include "node/metrics/node_metrics.h"

namespace millrace::node {

/// The part of /metrics about the replicas on this node.
void add_replica_metrics(MetricsText& text, const NodeSample& sample);

/// The page /metrics/partitions. What is about a log comes from each replica; what is about the
/// partition comes once, so that sums over the cluster are right.
std::string render_partition_metrics(const NodeSample& sample);

}  // namespace millrace::node
