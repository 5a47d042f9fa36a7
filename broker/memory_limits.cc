#include "broker/memory_limits.h"

#include <algorithm>

#include "base/settings/settings.h"
#include "storage/producer_state.h"

namespace millrace::broker {
namespace {

// Estimates of the memory that one entry takes.
constexpr std::uint64_t kWaitingFetchPartitionBytes = 512;
constexpr std::uint64_t kFetchSessionPartitionBytes = 256;
constexpr std::uint64_t kShareSessionPartitionBytes = 64;
constexpr std::uint64_t kSharePartitionBytes = 4096;
constexpr std::uint64_t kShareStateBytes = 256;

constexpr std::uint64_t kBufferBytesMin = 1 << 20;
constexpr std::uint64_t kCoordinatorEntriesMin = 100;

}  // namespace

MemoryLimits::MemoryLimits(const Settings& settings, std::size_t shard_count) {
  const auto bytes_of = [&](const char* name) {
    return static_cast<std::uint64_t>(settings.get_long(name));
  };
  if (const std::uint64_t limit = bytes_of("millrace.memory.bytes"); limit > 0) node_bytes_ = limit;
  shard_bytes_ = node_bytes_ / shard_count;
  producers_ = bytes_of("millrace.producers.bytes") / storage::kProducerEntryBytes / shard_count;
  group_bytes_ = bytes_of("millrace.groups.bytes") / shard_count;
}

// Each function first divides the memory limit by the share that resource-limits.md names.

/// Above what the budget of requests admits, so that producers wait there instead of failing here.
std::uint64_t MemoryLimits::unwritten_bytes() const {
  return std::min(kUnwrittenBytesMax, node_bytes_ / 2);
}

std::uint64_t MemoryLimits::cold_read_bytes() const {
  return std::clamp(shard_bytes_ / 64, kBufferBytesMin, kColdReadBytesMax);
}

std::size_t MemoryLimits::recompressed_bytes() const {
  return std::max(shard_bytes_ / 32, 2 * kBufferBytesMin);
}

/// Takes the leaders to have as many shards as this node.
std::uint32_t MemoryLimits::replication_window(std::uint32_t bytes_max,
                                               std::size_t node_count) const {
  const std::size_t leaders = std::max<std::size_t>(node_count, 2) - 1;
  return static_cast<std::uint32_t>(
      std::clamp<std::uint64_t>(shard_bytes_ / 32 / leaders, kBufferBytesMin, bytes_max));
}

std::uint64_t MemoryLimits::uncommitted_copy_bytes(std::uint64_t bytes_max) const {
  return std::clamp(shard_bytes_ / 32, kBufferBytesMin, bytes_max);
}

std::size_t MemoryLimits::waiting_fetch_partitions() const {
  return shard_bytes_ / 16 / kWaitingFetchPartitionBytes;
}

std::size_t MemoryLimits::fetch_session_partitions() const {
  return std::min(kFetchSessionPartitionsMax, shard_bytes_ / 64 / kFetchSessionPartitionBytes);
}

std::size_t MemoryLimits::recent_batch_bytes() const {
  return std::min(kRecentBatchBytesMax, shard_bytes_ / 128);
}

std::size_t MemoryLimits::share_session_partitions() const {
  return std::min(kAllShareSessionsPartitionsMax, node_bytes_ / 64 / kShareSessionPartitionBytes);
}

std::size_t MemoryLimits::share_partitions() const {
  return std::min(kSharePartitionsMax, shard_bytes_ / 32 / kSharePartitionBytes);
}

std::size_t MemoryLimits::share_states(std::size_t partition_count) const {
  return std::clamp(node_bytes_ / 32 / kShareStateBytes / partition_count, kCoordinatorEntriesMin,
                    kShareStatesMax);
}

std::size_t MemoryLimits::transactional_ids(std::size_t partition_count) const {
  return std::clamp(node_bytes_ / 8 / kTransactionalIdEntryBytes / partition_count,
                    kCoordinatorEntriesMin, kTransactionalIdsMax);
}

}  // namespace millrace::broker
