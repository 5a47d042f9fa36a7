#include "node/kafka_listener/frame_reader.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstring>

namespace millrace::node {
namespace {

/// What a client that does not speak Kafka begins with: the name of its protocol, or nothing.
std::string_view other_protocol(std::string_view start) {
  constexpr std::string_view kMethods[] = {"GET ", "HEAD", "POST", "PUT ", "DELE",
                                           "OPTI", "PATC", "CONN", "PRI "};
  if (std::find(std::begin(kMethods), std::end(kMethods), start) != std::end(kMethods)) {
    return "HTTP; this port is for Kafka's protocol, metrics and health are at "
           "millrace.http.listener";
  }
  // A handshake record of TLS 1.x.
  if (start.starts_with("\x16\x03")) {
    return "TLS; this listener is in plaintext: set security.protocol=PLAINTEXT in the client";
  }
  if (start == "SSH-") return "SSH; this port is for Kafka's protocol";
  return "";
}

}  // namespace

struct FrameReader::Frame {
  BlockPool::Block block;
  MemoryCharge charge;
};

int FrameReader::next_buffers(MutableByteView scratch, std::span<iovec, 2> into) {
  int used = 0;
  if (has_block_) {
    const std::size_t room = block_bytes_ - received_;
    into[used++] = {block_.data() + received_, room};
    // Behind a frame whose memory is not all there yet, nothing else can follow.
    if (received_ + room < frame_bytes_) return used;
  }
  into[used++] = {scratch.data(), scratch.size()};
  return used;
}

Status FrameReader::commit(MutableByteView scratch, std::size_t count, FrameBounds bounds,
                           std::deque<SharedBytes>& frames) {
  if (has_block_) {
    const std::size_t room = block_bytes_ - received_;
    const std::size_t in_place = std::min(count, room);
    account(in_place, frames);
    count -= in_place;
  }
  CHECK(count <= std::min(scratch.size(), kUnreservedBytes));
  return take_from_scratch(scratch.first(count), bounds, frames);
}

Status FrameReader::take_from_scratch(ByteView bytes, FrameBounds bounds,
                                      std::deque<SharedBytes>& frames) {
  while (!bytes.empty()) {
    if (!has_block_) {
      const std::size_t part = std::min(bytes.size(), length_.size() - length_bytes_);
      std::memcpy(length_.data() + length_bytes_, bytes.data(), part);
      length_bytes_ = static_cast<std::uint8_t>(length_bytes_ + part);
      bytes = bytes.subspan(part);
      if (length_bytes_ < length_.size()) break;
      RETURN_IF_ERROR(begin_frame(bounds));
      if (frame_bytes_ == 0) {
        end_frame({}, frames);
        continue;
      }
    }
    const std::size_t part = std::min(bytes.size(), block_bytes_ - received_);
    std::memcpy(block_.data() + received_, bytes.data(), part);
    bytes = bytes.subspan(part);
    account(part, frames);
  }
  return {};
}

Status FrameReader::begin_frame(FrameBounds bounds) {
  const auto stated = load_be<std::int32_t>(length_.data());
  if (stated < static_cast<std::int32_t>(bounds.bytes_min)) {
    return fail(ErrorCode::kMalformed, fmt::format("a request cannot have {} bytes", stated));
  }
  if (static_cast<std::size_t>(stated) > bounds.bytes_max) {
    const auto protocol = other_protocol(as_text(length_));
    if (!protocol.empty())
      return fail(ErrorCode::kMalformed, fmt::format("the client speaks {}", protocol));
    return fail(ErrorCode::kMessageTooLarge,
                fmt::format("a request of {} bytes is above the limit of {} ({})", stated,
                            bounds.bytes_max, bounds.limit_name));
  }
  frame_bytes_ = static_cast<std::size_t>(stated);
  if (!try_resize_block(std::min(frame_bytes_, kUnreservedBytes)))
    return fail(ErrorCode::kLimitReached, "the system has no memory for the request");
  has_block_ = true;
  return {};
}

void FrameReader::account(std::size_t count, std::deque<SharedBytes>& frames) {
  received_ += count;
  if (received_ < frame_bytes_) return;
  if (!reservation_) charge_ = {memory_[MemoryUse::kRequests], block_.capacity()};
  auto frame =
      std::make_shared<Frame>(Frame{std::exchange(block_, {}), std::exchange(charge_, {})});
  const ByteView view(frame->block.data(), frame_bytes_);
  end_frame({std::move(frame), view}, frames);
}

void FrameReader::end_frame(SharedBytes frame, std::deque<SharedBytes>& frames) {
  frames.push_back(std::move(frame));
  reservation_.reset();
  has_block_ = has_lost_reservation_ = false;
  length_bytes_ = 0;
  received_ = 0;
}

bool FrameReader::try_resize_block(std::size_t bytes) {
  auto block = pool_->acquire(bytes);
  if (!block) return false;
  if (received_ > 0) std::memcpy(block->data(), block_.data(), received_);
  block_ = std::move(*block);
  block_bytes_ = bytes;
  return true;
}

bool FrameReader::try_reserve(MemoryUse use) {
  if (!memory_[use]->try_admit() || !try_resize_block(frame_bytes_)) return false;
  charge_ = {memory_[use], block_.capacity()};
  reservation_ = use;
  return true;
}

void FrameReader::maybe_release_reservation() {
  const std::size_t kept = std::min(frame_bytes_, received_ + kUnreservedBytes);
  if (!reservation_ || kept > memory_[MemoryUse::kPartialRequests]->available() ||
      !try_resize_block(kept))
    return;
  charge_ = {memory_[MemoryUse::kPartialRequests], block_.capacity()};
  reservation_.reset();
  has_lost_reservation_ = true;
}

}  // namespace millrace::node
