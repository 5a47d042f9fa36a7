#pragma once

#include <cstdint>
#include <map>
#include <memory>

#include "base/clock.h"
#include "broker/partition/partition.h"

namespace millrace::broker {

/// Limits the memory of the indexes on one shard. The cache releases the index of a saved segment
/// when no read has used it for kIndexIdleTime. Over budget, it has the largest indexes of active
/// segments saved and shortened until those take half of the budget, and then releases the least
/// recently used others. The logs own the indexes, and a read loads what it lacks. Owned by the
/// PartitionHost.
class IndexCache {
 public:
  using Partitions = std::map<TopicPartitionId, std::unique_ptr<Partition>>;

  /// Sets this shard's share of millrace.index.cache.bytes.
  void set_budget(std::uint64_t bytes) { budget_ = bytes; }

  [[nodiscard]] std::uint64_t budget() const { return budget_; }
  /// To be called once a second for each partition that has had an event or has a loaded index.
  void on_second(Partition& partition);
  /// Counts the partition's indexes again.
  void count(Partition& partition);
  void forget(Partition& partition) { bytes_ -= partition.account().index_bytes; }
  void enforce_budget(const Partitions& partitions, MonotonicTime now);

  [[nodiscard]] std::uint64_t bytes() const { return bytes_; }
  /// Whether the cache has released enough index memory that the allocator should return memory to
  /// the operating system. Returns true at most once per kMemoryReturnInterval.
  bool take_memory_to_return(MonotonicTime now);

 private:
  void shrink_active(const Partitions& partitions, bool may_save);
  void release_loaded(const Partitions& partitions);

  std::uint64_t budget_ = UINT64_MAX;
  std::uint64_t bytes_ = 0;
  std::uint64_t bytes_after_enforcing_ = 0;
  std::uint64_t released_bytes_ = 0;
  MonotonicTime next_return_;
  MonotonicTime next_save_;
};

}  // namespace millrace::broker
