#pragma once

#include "base/clock.h"
#include "base/zone_traffic.h"
#include "node/loops/mutex.h"

namespace millrace::node {

/// Measures a node's traffic between zones over the last one to two kIntervals. The shards and
/// replication add to it. Any thread.
class ZoneTrafficMeter {
 public:
  static constexpr Duration kInterval = std::chrono::seconds(30);

  void add(const ZoneTrafficTables& bytes, MonotonicTime now);
  void add(const std::string& topic, const ZoneTraffic& bytes, MonotonicTime now);
  [[nodiscard]] ZoneTrafficTables rates(MonotonicTime now) const;

 private:
  void maybe_begin_interval(MonotonicTime now) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  mutable Mutex mutex_;
  ZoneTrafficTables previous_ ABSL_GUARDED_BY(mutex_);
  ZoneTrafficTables current_ ABSL_GUARDED_BY(mutex_);
  MonotonicTime current_end_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace millrace::node
