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
  std::shared_ptr<MemoryBudget> budget;
  std::size_t bytes;

  Frame(BlockPool::Block block, std::shared_ptr<MemoryBudget> budget, std::size_t bytes)
      : block(std::move(block)), budget(std::move(budget)), bytes(bytes) {}
  ~Frame() { budget->release(bytes); }
  Frame(const Frame&) = delete;
  Frame& operator=(const Frame&) = delete;
};

FrameReader::~FrameReader() {
  budget_->release(received_);
}

int FrameReader::next_buffers(MutableByteView scratch, std::span<iovec, 2> into) {
  int used = 0;
  if (has_block_) {
    const std::size_t room = std::min(frame_bytes_, block_.capacity()) - received_;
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
    const std::size_t room = std::min(frame_bytes_, block_.capacity()) - received_;
    const std::size_t in_place = std::min(count, room);
    RETURN_IF_ERROR(account(in_place, frames));
    count -= in_place;
  }
  CHECK(count <= scratch.size());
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
    const std::size_t part =
        std::min(bytes.size(), std::min(frame_bytes_, block_.capacity()) - received_);
    std::memcpy(block_.data() + received_, bytes.data(), part);
    bytes = bytes.subspan(part);
    RETURN_IF_ERROR(account(part, frames));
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
    return fail(
        ErrorCode::kMessageTooLarge,
        fmt::format("a request of {} bytes is above the limit of {}", stated, bounds.bytes_max));
  }
  frame_bytes_ = static_cast<std::size_t>(stated);
  auto block = pool_->acquire(std::min(frame_bytes_, kFirstBytes));
  if (!block) return fail(ErrorCode::kLimitReached, "the system has no memory for the request");
  block_ = std::move(*block);
  has_block_ = true;
  received_ = 0;
  return {};
}

Status FrameReader::account(std::size_t count, std::deque<SharedBytes>& frames) {
  if (!budget_->try_charge(count)) {
    return fail(
        ErrorCode::kLimitReached,
        fmt::format("requests hold more than twice {} bytes of memory", budget_->soft_limit()));
  }
  received_ += count;
  if (received_ < frame_bytes_) return received_ == block_.capacity() ? grow() : Status{};

  auto frame = std::make_shared<Frame>(std::move(block_), budget_, frame_bytes_);
  block_ = {};
  const ByteView view(frame->block.data(), frame_bytes_);
  end_frame({std::move(frame), view}, frames);
  return {};
}

void FrameReader::end_frame(SharedBytes frame, std::deque<SharedBytes>& frames) {
  frames.push_back(std::move(frame));
  has_block_ = false;
  length_bytes_ = 0;
  received_ = 0;
}

Status FrameReader::grow() {
  auto larger = pool_->acquire(frame_bytes_);
  if (!larger) return fail(ErrorCode::kLimitReached, "the system has no memory for the request");
  std::memcpy(larger->data(), block_.data(), received_);
  block_ = std::move(*larger);
  return {};
}

}  // namespace millrace::node
