#include "node/peer/byte_buffers.h"

#include <grpc/grpc_security_constants.h>
#include <grpc/slice.h>
#include <grpcpp/security/auth_context.h>
#include <grpcpp/support/byte_buffer.h>
#include <grpcpp/support/slice.h>

#include <algorithm>

namespace millrace::node {
namespace {

void release(void* bytes) {
  delete static_cast<SharedBytes*>(bytes);
}

/// From so many bytes on fresh pages cost more than the copy into them.
constexpr std::size_t kLargeBytes = 64 << 10;
/// Below this mean size, copying the pieces of a frame costs less than a slice for each.
constexpr std::size_t kCopiedPieceBytes = 2 << 10;

SharedBytes gather(const grpc::ByteBuffer& buffer, const FrameMemory& memory) {
  std::vector<grpc::Slice> slices;
  if (!buffer.Dump(&slices).ok()) return {};
  const std::shared_ptr<std::uint8_t[]> block = memory(buffer.Length());
  std::size_t bytes = 0;
  for (const auto& slice : slices) {
    std::copy(slice.begin(), slice.end(), block.get() + bytes);
    bytes += slice.size();
  }
  return {block, ByteView(block.get(), bytes)};
}

grpc::Slice to_slice(SharedBytes bytes) {
  auto* const kept = new SharedBytes(std::move(bytes));
  // gRPC takes a pointer that is not const and does not write through it.
  return {const_cast<std::uint8_t*>(kept->data()), kept->size(), &release, kept};
}

}  // namespace

grpc::ByteBuffer to_buffer(SharedBytes bytes) {
  const auto slice = to_slice(std::move(bytes));
  return {&slice, 1};
}

grpc::ByteBuffer to_buffer(BytesChain bytes) {
  if (bytes.size() < bytes.pieces().size() * kCopiedPieceBytes) {
    grpc_slice copy = grpc_slice_malloc(bytes.size());
    std::uint8_t* to = GRPC_SLICE_START_PTR(copy);
    for (const auto& piece : bytes.pieces()) to = std::copy_n(piece.data(), piece.size(), to);
    const grpc::Slice slice(copy, grpc::Slice::STEAL_REF);
    return {&slice, 1};
  }
  std::vector<grpc::Slice> slices;
  slices.reserve(bytes.pieces().size());
  for (const auto& piece : bytes.pieces()) slices.push_back(to_slice(piece));
  return {slices.data(), slices.size()};
}

SharedBytes to_bytes(const grpc::ByteBuffer& buffer, const FrameMemory& memory) {
  auto slice = std::make_shared<grpc::Slice>();
  if (memory != nullptr && buffer.Length() >= kLargeBytes) return gather(buffer, memory);
  if (!buffer.TrySingleSlice(slice.get()).ok() && !buffer.DumpToSingleSlice(slice.get()).ok()) {
    return {};
  }
  const ByteView view(slice->begin(), slice->size());
  return {std::move(slice), view};
}

std::vector<std::string> uris_of(const grpc::AuthContext& context) {
  std::vector<std::string> uris;
  for (const auto& uri : context.FindPropertyValues(GRPC_PEER_URI_PROPERTY_NAME)) {
    uris.emplace_back(uri.data(), uri.size());
  }
  return uris;
}

}  // namespace millrace::node
