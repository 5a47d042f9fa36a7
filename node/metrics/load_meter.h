#pragma once

#include "base/recent_rate.h"
#include "node/metrics/node_metrics.h"

namespace millrace::node {

/// Returns the bytes that this process has read from and written to disks, or zeros if the kernel
/// does not count I/O per process.
DiskTraffic read_disk_traffic();

/// Computes rates from the counter values of successive scrapes, for the metrics that dashboards
/// read as gauges. Owned by NodePages, and used only on the event loop of NodePages.
class LoadMeter {
 public:
  /// `started` is the time at which all counters were 0.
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
