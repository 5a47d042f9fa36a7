#pragma once

#include <absl/container/flat_hash_map.h>

#include "base/clock.h"
#include "base/ids.h"
#include "node/replication/compressed_frame.h"

namespace millrace::node {

/// Consecutive records of one topic in a frame.
struct TopicRecords {
  TopicId topic;
  BytesChain batches;
  bool may_compress = false;
  std::size_t sent_bytes = 0;  // fewer after FrameCompressor::compress()
  bool has_plain_batches = true;
};

/// Compresses the frames of one replication stream, in their order. One thread at a time.
///
/// Invariant: a zstd stream has the records of only one topic. With a shared history, a producer
/// that sees the sizes of frames could guess the records of other topics.
class FrameCompressor {
 public:
  /// A topic whose sample shrinks by less than a tenth is sent plain for kSkippedSamples times as
  /// many bytes.
  static constexpr std::size_t kSampleBytes = 64 << 10;
  static constexpr std::size_t kSkippedSamples = 100;
  /// The headers that a compressed frame with one chunk of records has, and a plain one lacks.
  static constexpr std::size_t kChunkOverheadBytes = 33;
  /// All samples are forgotten when more topics have one.
  static constexpr std::size_t kSampledTopicsMax = 4096;
  /// A topic keeps its slot while it uses it this often. The others take turns in the last slot.
  static constexpr Duration kSlotIdleTime = std::chrono::seconds(1);

  explicit FrameCompressor(std::shared_ptr<MemoryBudget> contexts)
      : contexts_(std::move(contexts)) {}

  /// Returns the frame that consists of `header` and `records`, or nothing if no part of it is
  /// worth compressing. Requires: `slot_count` is at least 1.
  std::optional<BytesChain> compress(const SharedBytes& header, std::span<TopicRecords> records,
                                     std::size_t slot_count, MonotonicTime now);

 private:
  struct Slot {
    TopicId topic;
    MonotonicTime used_at;
    ZstdSender stream;
  };
  struct Sample {
    std::size_t plain_bytes = 0;
    std::size_t compressed_bytes = 0;
    std::size_t bytes_to_skip = 0;
  };

  FrameChunk chunk_for(const TopicRecords& records, std::size_t slot_count, MonotonicTime now);
  std::size_t choose_slot(const TopicId& topic, std::size_t slot_count, MonotonicTime now);

  const std::shared_ptr<MemoryBudget> contexts_;
  std::vector<Slot> slots_;
  absl::flat_hash_map<TopicId, Sample> samples_;
};

}  // namespace millrace::node
