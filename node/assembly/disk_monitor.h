#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <string>

#include "broker/shard_message.h"
#include "node/assembly/readiness.h"
#include "node/disk/disk_operations.h"
#include "node/disk/disk_probe.h"
#include "node/disk/hung_disk.h"
#include "node/loops/starvation_meter.h"
#include "node/metadata/slow_disk.h"

namespace millrace::node {

/// Watches the log directory for a slow or hung disk, and reports each change to the shards, the
/// log and /readyz: docs/decisions/0025-a-slow-disk-steps-aside.md. A node that is starved of CPU
/// is demoted in the same way.
///
/// Owner: BrokerLife, on the metadata loop, which never waits for the disk.
class DiskMonitor {
 public:
  /// Longer sync times count as this one, because a heartbeat carries 32 bits of microseconds.
  static constexpr std::chrono::microseconds kSyncTimeMax = std::chrono::hours(1);
  static_assert(kSyncTimeMax.count() <= UINT32_MAX);

  /// Everything that is referred to outlives the metadata loop.
  struct Context {
    const Clock& clock;
    storage::FileSystem& files;
    Executor& pool;
    const DiskOperations& operations;
    Readiness& readiness;
    std::string directory;
    Duration slow_threshold;                                // millrace.slow.disk.threshold.ms
    std::function<std::chrono::microseconds()> round_time;  // see SyncMeter
    std::function<std::uint64_t()> round_count;
    std::function<void(const broker::DiskSlowness&)> on_change;
    std::function<Duration()> slowest_round_time = [] { return Duration(0); };  // see SyncMeter
    std::function<void(const broker::DiskLatency&)> on_latency = [](const broker::DiskLatency&) {};
    std::function<CpuDelay()> cpu_delay = [] { return CpuDelay(); };
  };

  DiskMonitor(Context context, Duration heartbeat_interval);

  /// At least every 50 ms. Without `compares_with_peers` the monitor neither probes nor demotes,
  /// and only reports a hung disk. Returns the sync time for the next heartbeat.
  std::chrono::microseconds tick(bool compares_with_peers);
  /// See SlowDisk::on_peer_time().
  void on_peer_time(std::chrono::microseconds peers, MonotonicTime asked_at) {
    slow_.on_peer_time(peers, asked_at);
  }
  [[nodiscard]] bool is_demoted() const { return slow_.is_slow(); }
  /// Whether the node was far shorter of CPU than the others at the last tick. A demotion follows
  /// if that lasts.
  [[nodiscard]] bool looks_starved() const { return is_cpu_late_ && slow_.looks_slow(); }

 private:
  void log_slowness(bool was_cpu_starved) const;
  void publish_latency();
  void log_hang() const;
  void publish() const;

  const Context context_;
  DiskProbe probe_;
  SlowDisk slow_;
  HungDisk hung_;
  Duration latency_{0};  // as the shards have it
  bool is_cpu_late_ = false;
};

}  // namespace millrace::node
