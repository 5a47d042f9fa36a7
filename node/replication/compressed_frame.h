#pragma once

#include <optional>
#include <vector>

#include "node/peer/frame_memory.h"
#include "node/replication/zstd_streams.h"

namespace millrace::node {

/// A compressed frame holds the bytes of a plain one as chunks: docs/formats/replication.md. Each
/// slot is a zstd stream that lasts over many frames.
inline constexpr std::uint32_t kCompressionSlotsMax = 64;
/// A larger frame is sent plain.
inline constexpr std::size_t kDecompressedFrameBytesMax = 16 << 20;

enum class ChunkKind : std::uint8_t { kPlain = 0, kBeginsStream = 1, kContinuesStream = 2 };

struct FrameChunk {
  BytesChain plain;
  ChunkKind kind = ChunkKind::kPlain;
  std::uint8_t slot = 0;
  SharedBytes compressed{};
};

/// The sender uses no slot from `slot_count` on.
BytesChain encode_compressed_frame(const std::vector<FrameChunk>& chunks, std::size_t slot_count);

[[nodiscard]] bool is_compressed_frame(ByteView bytes);

/// Decompresses the frames of one replication stream, in their order. One thread at a time.
class FrameDecompressor {
 public:
  FrameDecompressor(std::shared_ptr<MemoryBudget> contexts, FrameMemory frames)
      : contexts_(std::move(contexts)), frames_(std::move(frames)) {}

  /// Returns the plain frame. Errors: kMalformed, after which the stream has to be closed.
  Result<SharedBytes> decompress(ByteView frame, std::uint32_t slots_max);

 private:
  Status take_chunk(ByteView& chunks, MutableByteView& rest);

  const std::shared_ptr<MemoryBudget> contexts_;
  const FrameMemory frames_;
  std::vector<std::optional<ZstdReceiver>> slots_;
};

}  // namespace millrace::node
