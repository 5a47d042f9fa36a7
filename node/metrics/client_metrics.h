#pragma once

#include "node/metrics/metrics_text.h"
#include "node/metrics/node_metrics.h"

namespace millrace::node {

/// The most clients that have series of their own: the throttled ones, then the busiest.
inline constexpr std::size_t kClientsInMetricsMax = 20;

/// Adds the metrics about quotas, refused connections and identity providers to /metrics.
void add_client_metrics(MetricsText& text, const NodeSample& sample);

}  // namespace millrace::node
