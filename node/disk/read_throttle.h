#pragma once

#include <chrono>
#include <cstdint>
#include <functional>

#include "base/clock.h"
#include "base/recent_rate.h"
#include "base/token_bucket.h"
#include "node/loops/mutex.h"
#include "storage/writer/directory_writer.h"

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
  /// Readers get at least this share of the capacity, however much is written or scrubbed.
  static constexpr double kReadShareMin = 0.2;
  /// What a sync writes besides the appended bytes: the partial blocks at both ends, and the file
  /// system's own journal. Measured on ext4.
  static constexpr std::uint64_t kSyncOverheadBytes = 24 << 10;
  /// The time over which the rates of the writer and the scrubber are averaged.
  static constexpr Duration kWriteRateMemory = std::chrono::milliseconds(500);
  /// Below this many bytes a second the disk counts as idle.
  static constexpr double kIdleWriteRate = 1;
  /// Well below the request timeout of clients. Reads beyond this backlog are not counted.
  static constexpr Duration kDelayMax = std::chrono::seconds(2);

  /// `writer_counters` returns the current totals of the disk's writer.
  explicit ReadThrottle(std::function<storage::WriterCounters()> writer_counters)
      : writer_counters_(std::move(writer_counters)) {}

  /// Sets millrace.capacity.disk.bytes.per.second. With 0, no read is delayed.
  void set_capacity(std::uint64_t bytes_per_second);
  /// Samples the write rate. Requires: about once in kWriteRateMemory, or the first reads after a
  /// pause are limited by the average rate of that whole pause.
  void on_tick(MonotonicTime now);
  /// Records a completed read of `bytes`, and returns how long its result has to be delayed. The
  /// result is 0 unless `may_delay` is set, and while nothing is written.
  [[nodiscard]] Duration on_read(std::uint64_t bytes, bool may_delay, MonotonicTime now);
  /// Records bytes that the scrubber has read. Like writes, they lower what is left for readers.
  void on_scrubbed(std::uint64_t bytes);
  /// Returns the sum of all delays so far.
  [[nodiscard]] Duration total_delay() const;

 private:
  /// Returns `now`, or the later time of a thread that has taken the lock first.
  MonotonicTime observe_rates(MonotonicTime now) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  const std::function<storage::WriterCounters()> writer_counters_;
  mutable Mutex mutex_;
  double capacity_ ABSL_GUARDED_BY(mutex_) = 0;
  RecentRate write_rate_ ABSL_GUARDED_BY(mutex_){kWriteRateMemory};
  std::uint64_t scrubbed_bytes_ ABSL_GUARDED_BY(mutex_) = 0;
  RecentRate scrub_rate_ ABSL_GUARDED_BY(mutex_){kWriteRateMemory};
  MonotonicTime observed_at_ ABSL_GUARDED_BY(mutex_);
  TokenBucket read_rate_ ABSL_GUARDED_BY(mutex_){1, /*burst=*/Duration(0)};
  Duration total_delay_ ABSL_GUARDED_BY(mutex_){0};
};

}  // namespace millrace::node
