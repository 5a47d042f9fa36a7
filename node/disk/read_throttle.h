#pragma once

#include <chrono>
#include <cstdint>
#include <functional>

#include "base/clock.h"
#include "base/recent_rate.h"
#include "node/disk/byte_rate.h"
#include "node/loops/mutex.h"

namespace millrace::node {

/// Limits readers of old records to the disk bandwidth that appends leave. A cloud volume has one
/// limit for reads and writes. Once readers exhaust it, each sync waits behind their reads.
///
/// A reader is slowed down by delaying the result of its read, because the kernel starts the read
/// as soon as the shard misses the page cache.
///
/// Owner: the assembly. Any thread.
class ReadThrottle {
 public:
  /// Reads and writes together may use this share of the capacity; the rest absorbs bursts.
  static constexpr double kUsableShare = 0.9;
  /// Readers get at least this share of the capacity, however much is written.
  static constexpr double kReadShareMin = 0.2;
  /// What a sync writes besides the appended bytes: the partial blocks at both ends, and the file
  /// system's own journal. Measured on ext4.
  static constexpr std::uint64_t kSyncOverheadBytes = 24 << 10;
  /// The time over which the write rate is averaged.
  static constexpr Duration kWriteRateMemory = std::chrono::milliseconds(500);
  /// Below this many bytes a second the disk counts as idle.
  static constexpr double kIdleWriteRate = 1;
  /// Well below the request timeout of clients. Reads beyond this backlog are not counted.
  static constexpr Duration kDelayMax = std::chrono::seconds(2);

  /// `written_bytes` returns the total that appends have written to the disk so far, including
  /// kSyncOverheadBytes for each of their syncs.
  explicit ReadThrottle(std::function<std::uint64_t()> written_bytes)
      : written_bytes_(std::move(written_bytes)) {}

  /// Sets millrace.capacity.disk.bytes.per.second. With 0, no read is delayed.
  void set_capacity(std::uint64_t bytes_per_second);
  /// Records a completed read of `bytes`, and returns how long its result has to be delayed. The
  /// result is 0 unless `may_delay` is set, and while nothing is written.
  [[nodiscard]] Duration on_read(std::uint64_t bytes, bool may_delay, MonotonicTime now);
  /// Returns the sum of all delays so far.
  [[nodiscard]] Duration total_delay() const;

 private:
  const std::function<std::uint64_t()> written_bytes_;
  mutable Mutex mutex_;
  double capacity_ ABSL_GUARDED_BY(mutex_) = 0;
  RecentRate write_rate_ ABSL_GUARDED_BY(mutex_){kWriteRateMemory};
  MonotonicTime last_read_at_ ABSL_GUARDED_BY(mutex_);
  ByteRate read_rate_ ABSL_GUARDED_BY(mutex_){1};
  Duration total_delay_ ABSL_GUARDED_BY(mutex_){0};
};

}  // namespace millrace::node
