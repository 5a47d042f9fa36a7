#pragma once

#include "node/metrics/metrics_text.h"
#include "node/metrics/node_metrics.h"

namespace millrace::node {

/// Adds the metrics about the metadata quorum to /metrics. Omits a latency metric that has no
/// recent measurement.
void add_quorum_metrics(MetricsText& text, const QuorumSample& quorum);

/// The part of /metrics about the connections to other nodes.
void add_peer_metrics(MetricsText& text, const PeerSample& peers);

}  // namespace millrace::node
