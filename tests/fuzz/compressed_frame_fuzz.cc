// Fuzzes the compressed frames of replication. As a frame, an input is rejected as malformed or
// stays within the limits, also in the middle of a stream. As records, it arrives unchanged.
#include <cstring>

#include "base/check.h"
#include "node/replication/frame_compressor.h"

using namespace millrace;
using namespace millrace::node;

extern "C" std::size_t LLVMFuzzerMutate(std::uint8_t* data, std::size_t size, std::size_t size_max);

namespace {

constexpr std::uint32_t kSlots = 2;

std::vector<std::uint8_t> frame_with(FrameCompressor& sender, ByteView bytes) {
  std::array records{
      TopicRecords{TopicId(Uuid({1})), BytesChain(SharedBytes::copy_of(bytes)), true}};
  return sender.compress({}, records, kSlots, {}).value().flatten();
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  if (size == 0) return 0;
  const auto memory = std::make_shared<MemoryBudget>(kSlots * kZstdStreamBytes);
  FrameCompressor sender(nullptr);
  FrameDecompressor receiver(memory, [](std::size_t bytes) {
    CHECK(bytes <= kDecompressedFrameBytesMax);
    return std::shared_ptr<std::uint8_t[]>(new std::uint8_t[bytes]);
  });
  CHECK(receiver.decompress(frame_with(sender, {data, size}), kSlots) ==
        SharedBytes::copy_of({data, size}));
  const auto plain = receiver.decompress({data, size}, kSlots);
  CHECK(plain || plain.error().code == ErrorCode::kMalformed);
  CHECK(memory->available() > 0);
  return 0;
}

extern "C" std::size_t LLVMFuzzerCustomMutator(std::uint8_t* data, std::size_t size,
                                               std::size_t size_max, unsigned seed) {
  constexpr unsigned kFreshOneIn = 8;
  if (size > 0 && size < FrameCompressor::kSampleBytes && seed % kFreshOneIn == 0) {
    FrameCompressor sender(nullptr);
    auto frame = frame_with(sender, {data, size});
    if (seed / kFreshOneIn % 2 == 0) frame = frame_with(sender, {data, size});
    size = std::min(frame.size(), size_max);
    std::memcpy(data, frame.data(), size);
  }
  return LLVMFuzzerMutate(data, size, size_max);
}
