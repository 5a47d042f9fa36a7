#pragma once

#include <cstddef>
#include <cstdint>

#include "broker/limits.h"

namespace millrace {
class Settings;
}

namespace millrace::broker {

/// The limits of one shard that shrink with millrace.memory.bytes;
/// docs/reference/resource-limits.md lists them. A value type.
class MemoryLimits {
 public:
  /// Without a memory limit, the values are those of broker/limits.h.
  MemoryLimits() = default;
  MemoryLimits(const Settings& settings, std::size_t shard_count);

  [[nodiscard]] std::size_t producers() const { return producers_; }
  [[nodiscard]] std::uint64_t group_bytes() const { return group_bytes_; }
  [[nodiscard]] std::uint64_t unwritten_bytes() const;
  [[nodiscard]] std::uint64_t cold_read_bytes() const;
  /// The most uncompressed bytes in a batch that is rewritten for compression.type.
  [[nodiscard]] std::size_t recompressed_bytes() const;
  [[nodiscard]] std::uint32_t replication_window(std::uint32_t bytes_max,
                                                 std::size_t node_count) const;
  [[nodiscard]] std::uint64_t uncommitted_copy_bytes(std::uint64_t bytes_max) const;
  [[nodiscard]] std::size_t waiting_fetch_partitions() const;
  [[nodiscard]] std::size_t fetch_session_partitions() const;
  [[nodiscard]] std::size_t recent_batch_bytes() const;
  [[nodiscard]] std::size_t share_session_partitions() const;
  [[nodiscard]] std::size_t share_partitions() const;
  /// These two are for one partition of an internal topic with `partition_count` partitions,
  /// because a node may come to lead them all.
  [[nodiscard]] std::size_t share_states(std::size_t partition_count) const;
  [[nodiscard]] std::size_t transactional_ids(std::size_t partition_count) const;

 private:
  std::uint64_t node_bytes_ = UINT64_MAX;
  std::uint64_t shard_bytes_ = UINT64_MAX;
  std::size_t producers_ = SIZE_MAX;
  std::uint64_t group_bytes_ = UINT64_MAX;
};

}  // namespace millrace::broker
