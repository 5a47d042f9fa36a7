#pragma once

#include <cstdint>
#include <map>
#include <memory>

#include "base/clock.h"
#include "broker/partition/partition.h"

namespace millrace::broker {

/// Limits the memory that the indexes of sealed segments use on one shard. The cache releases each
/// index that no read has used for kIndexIdleTime, and the least recently used indexes while over
/// budget. The logs own the indexes, and a read reloads a released index. Owned by the
/// PartitionHost.
class IndexCache {
 public:
  using Partitions = std::map<TopicPartitionId, std::unique_ptr<Partition>>;

  /// Sets this shard's share of millrace.index.cache.bytes.
  void set_budget(std::uint64_t bytes) { budget_ = bytes; }

  /// Adds a second to the idle time of every loaded index, and releases the indexes that have been
  /// idle for kIndexIdleTime or exceed the budget. The owner has to call this function once a
  /// second.
  void on_second(const Partitions& partitions);
  /// Called when a read has loaded an index of size `bytes` into memory. Releases the least
  /// recently used indexes if the cache is now over budget.
  void on_loaded(std::uint64_t bytes, const Partitions& partitions);

  /// Returns the size of the loaded indexes, as of the last on_second() or on_loaded().
  [[nodiscard]] std::uint64_t bytes() const { return bytes_; }
  /// Whether the cache has released enough index memory that the allocator should return memory to
  /// the operating system. Returns true at most once per kMemoryReturnInterval.
  bool take_memory_to_return(MonotonicTime now);

 private:
  void enforce_limits(const Partitions& partitions);

  std::uint64_t budget_ = UINT64_MAX;
  std::uint64_t bytes_ = 0;
  std::uint64_t released_bytes_ = 0;
  MonotonicTime next_return_;
};

}  // namespace millrace::broker
