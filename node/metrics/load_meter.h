#pragma once

#include "base/recent_rate.h"
#include "node/metrics/node_metrics.h"

namespace millrace::node {

/// Returns zeros if the kernel does not count the I/O of a process.
DiskTraffic read_disk_traffic();

/// Turns the counters of one scrape after another into rates, for the metrics that dashboards read
/// as gauges. Owned by NodePages, on its loop.
class LoadMeter {
 public:
  /// All counters were 0 at `started`.
  explicit LoadMeter(MonotonicTime started);

  NodeRates observe(const NodeSample& sample);

 private:
  static constexpr Duration kMemory = std::chrono::seconds(30);

  RecentRate loops_{kMemory};
  RecentRate disk_{kMemory};
  RecentRate network_in_{kMemory};
  RecentRate network_out_{kMemory};
  RecentRate metadata_{kMemory};
};

}  // namespace millrace::node
