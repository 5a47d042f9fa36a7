#pragma once

#include <sys/uio.h>

#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <span>
#include <string>

#include "base/bytes.h"
#include "base/result.h"
#include "node/kafka_listener/client_memory.h"
#include "node/memory/block_pool.h"

namespace millrace::node {

/// What the length of a frame may say.
struct FrameBounds {
  std::size_t bytes_max = 0;
  /// ApiKey, version and correlation id: nothing shorter is a request. Tokens of SASL may be.
  std::size_t bytes_min = 8;
  const char* limit_name = "socket.request.max.bytes";
};

/// Cuts a byte stream into request frames (4 bytes of length, then so many bytes). It owns no
/// buffer while the connection is idle: between frames bytes are received into a scratch that all
/// connections of a loop share; the body of a larger frame is received in place.
///
/// The length that a client states is checked before anything is allocated. Without a reservation
/// the reader takes kUnreservedBytes of a frame, so small requests never wait. A frame counts
/// against the budget until the last user of its bytes is gone.
///
/// Owner: a connection. Pure: bytes in, frames out.
class FrameReader {
 public:
  /// At least the size of the scratch.
  static constexpr std::size_t kUnreservedBytes = 32 << 10;

  FrameReader(std::shared_ptr<BlockPool> pool, ClientMemory memory)
      : pool_(std::move(pool)), memory_(std::move(memory)) {}
  FrameReader(const FrameReader&) = delete;
  FrameReader& operator=(const FrameReader&) = delete;

  /// Where the next bytes should go: the rest of the current frame (as far as there is memory),
  /// then `scratch`. Returns how many of `into` are used. Requires: !needs_reservation().
  [[nodiscard]] int next_buffers(MutableByteView scratch, std::span<iovec, 2> into);

  /// Takes in `count` bytes received into next_buffers(scratch); completed frames are appended to
  /// `frames`. Errors, after which the reader must not be used: kMalformed (length negative, or too
  /// short), kMessageTooLarge (too long), kLimitReached (memory).
  Status commit(MutableByteView scratch, std::size_t count, FrameBounds bounds,
                std::deque<SharedBytes>& frames);

  /// Whether the frame is larger than its block, and has not lost a reservation before.
  [[nodiscard]] bool wants_reservation() const {
    return has_block_ && block_bytes_ < frame_bytes_ && !has_lost_reservation_;
  }
  /// Whether the reader can take no further byte without a reservation.
  [[nodiscard]] bool needs_reservation() const { return has_block_ && received_ == block_bytes_; }
  /// The budget in which the frame is reserved, if it is.
  [[nodiscard]] std::optional<MemoryUse> reservation() const { return reservation_; }
  /// Takes the memory for the whole frame. Returns false if the budget or the system has none.
  bool try_reserve(MemoryUse use = MemoryUse::kRequests);
  /// Keeps only the received bytes and room for kUnreservedBytes more, unless the budget for
  /// partial requests is used up.
  void maybe_release_reservation();

  /// Whether a frame (or its length) has begun and not ended.
  [[nodiscard]] bool is_inside_frame() const { return length_bytes_ > 0; }
  /// Size of the current frame as stated by the client; 0 before its length is known.
  [[nodiscard]] std::size_t frame_bytes() const { return has_block_ ? frame_bytes_ : 0; }
  [[nodiscard]] std::size_t received_bytes() const { return received_; }

 private:
  struct Frame;  // the memory of one frame, and its share of the budget

  Status take_from_scratch(ByteView bytes, FrameBounds bounds, std::deque<SharedBytes>& frames);
  Status begin_frame(FrameBounds bounds);
  void account(std::size_t count, std::deque<SharedBytes>& frames);
  void end_frame(SharedBytes frame, std::deque<SharedBytes>& frames);
  bool try_resize_block(std::size_t bytes);

  const std::shared_ptr<BlockPool> pool_;
  const ClientMemory memory_;
  std::array<std::uint8_t, 4> length_{};
  std::uint8_t length_bytes_ = 0;  // of length_, received
  bool has_block_ = false;
  std::size_t frame_bytes_ = 0;
  std::size_t received_ = 0;
  BlockPool::Block block_;
  std::size_t block_bytes_ = 0;  // that the frame may fill
  MemoryCharge charge_;
  std::optional<MemoryUse> reservation_;
  bool has_lost_reservation_ = false;
};

}  // namespace millrace::node
