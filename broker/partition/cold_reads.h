#pragma once

#include <cstdint>
#include <map>

#include "broker/limits.h"
#include "broker/shard_output.h"

namespace millrace::broker {

/// Limits concurrent disk reads to kColdReadsMax and a size in bytes, and queues the rest in the
/// order of their ids. A read is "cold" if its data is not in the page cache. Owned by ShardReads.
class ColdReads {
 public:
  /// Whether the shell's read throttle may delay the results of this queue.
  enum class Throttling : std::uint8_t { kNever, kAllowed };

  explicit ColdReads(Throttling throttling, std::uint64_t bytes_max = kColdReadBytesMax)
      : throttling_(throttling), bytes_max_(bytes_max) {}

  [[nodiscard]] bool may_be_throttled() const { return throttling_ == Throttling::kAllowed; }
  /// Queues a read, and sets its ColdJob::may_be_throttled.
  void start(ColdJob job, ShardOutput& output);
  /// Records that a read has completed, and starts the queued reads that now fit the limits.
  void finish(std::uint64_t id, ShardOutput& output);
  /// Removes a read from the queue. Returns false if the read has already started.
  [[nodiscard]] bool cancel(std::uint64_t id) { return queued_.erase(id) > 0; }

  [[nodiscard]] std::size_t running() const { return running_.size(); }

 private:
  void start_queued(ShardOutput& output);

  const Throttling throttling_;
  const std::uint64_t bytes_max_;
  std::map<std::uint64_t, ColdJob> queued_;
  std::map<std::uint64_t, std::uint64_t> running_;  // the bytes that each read may return, by id
  std::uint64_t running_bytes_ = 0;
};

}  // namespace millrace::broker
