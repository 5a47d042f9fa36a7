#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>

#include "base/bytes.h"
#include "proto/kafka/records/batch_header.h"
#include "storage/read_memory.h"
#include "storage/segment/read_plan.h"

namespace millrace::storage {

/// Copies of the newest small batches of several logs, so that followers and consumers at the end
/// of a log need no file read. It is a ring of fixed size in which each batch overwrites the oldest
/// ones, and links to the previous batch of its log. Owned by the loop of those logs.
class RecentBatches {
 public:
  /// The page cache serves larger batches at about the same cost.
  static constexpr std::size_t kBatchBytesMax = 8 << 10;
  /// A read that begins further from the end of its log uses the file.
  static constexpr std::size_t kBatchesPerReadMax = 64;

  /// Leads to the newest batch of a log. The default leads to none.
  struct Link {
    std::uint64_t position = UINT64_MAX;  // in all bytes that the ring has ever taken
  };

  /// With 0 bytes, nothing is kept.
  explicit RecentBatches(std::size_t capacity_bytes) : capacity_(capacity_bytes) {}

  /// Copies the batch that follows `previous` in its log, and returns the link to it. Returns the
  /// default if the batch is not kept. `header_bytes` replace the beginning of `batch`.
  [[nodiscard]] Link add(Link previous, const kafka::BatchHeader& header, ByteView header_bytes,
                         ByteView batch);
  /// Returns what read_cached() would return for the plan, but without ReadResult::next_position.
  /// Returns nothing unless the ring has all batches from the plan's first to `newest`.
  [[nodiscard]] std::optional<ReadResult> read(Link newest, const ReadPlan& plan,
                                               ReadMemory& memory) const;

 private:
  /// Precedes each batch in the ring.
  struct Entry {
    Link previous;
    Offset base_offset;
    Offset end_offset;
    std::size_t bytes = 0;
  };

  [[nodiscard]] std::uint8_t* at(Link link) const { return &ring_[link.position % capacity_]; }
  [[nodiscard]] bool holds(Link link) const {
    return link.position < end_ && end_ - link.position <= capacity_;
  }

  const std::size_t capacity_;
  std::unique_ptr<std::uint8_t[]> ring_;  // allocated for the first batch
  std::uint64_t end_ = 0;
};

}  // namespace millrace::storage
