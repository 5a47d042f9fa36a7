#pragma once

#include <cstdint>
#include <map>
#include <memory>

#include "base/clock.h"
#include "broker/partition/partition.h"

namespace millrace::broker {

/// Bounds the memory of the indexes of sealed segments in one shard's logs: it releases an index
/// that no read has used for kIndexIdleTime, and the least recently used ones above the budget. The
/// logs own the indexes, and a read loads a released one again. Owned by the PartitionHost.
class IndexCache {
 public:
  using Partitions = std::map<TopicPartitionId, std::unique_ptr<Partition>>;

  /// This shard's part of millrace.index.cache.bytes.
  void set_budget(std::uint64_t bytes) { budget_ = bytes; }

  /// To be called once a second.
  void on_second(const Partitions& partitions);
  /// A log has kept an index of this size that a read has loaded.
  void on_loaded(std::uint64_t bytes, const Partitions& partitions);

  /// As of the last call.
  [[nodiscard]] std::uint64_t bytes() const { return bytes_; }
  /// Whether so much was released that the allocator should return memory to the system. True at
  /// most once in kMemoryReturnInterval.
  bool take_memory_to_return(MonotonicTime now);

 private:
  void enforce_limits(const Partitions& partitions);

  std::uint64_t budget_ = UINT64_MAX;
  std::uint64_t bytes_ = 0;
  std::uint64_t released_bytes_ = 0;
  MonotonicTime next_return_;
};

}  // namespace millrace::broker
