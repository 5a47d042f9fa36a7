#include "node/replication/zstd_streams.h"

#include <zstd.h>

#include "base/check.h"

namespace millrace::node {
namespace {

constexpr int kStreamLevel = 1;
/// On JSON, twice this history saves only 2 % more.
constexpr int kStreamWindowLog = 18;

}  // namespace

ZstdSender::ZstdSender(std::shared_ptr<MemoryBudget> memory)
    : context_(ZSTD_createCCtx(), &ZSTD_freeCCtx), charge_(std::move(memory), 0) {
  CHECK(context_ != nullptr);
  ZSTD_CCtx_setParameter(context_.get(), ZSTD_c_compressionLevel, kStreamLevel);
  ZSTD_CCtx_setParameter(context_.get(), ZSTD_c_windowLog, kStreamWindowLog);
}

void ZstdSender::reset() {
  ZSTD_CCtx_reset(context_.get(), ZSTD_reset_session_only);
}

std::vector<std::uint8_t> ZstdSender::compress(const BytesChain& bytes) {
  std::vector<std::uint8_t> compressed(ZSTD_compressBound(bytes.size()));
  ZSTD_outBuffer output{compressed.data(), compressed.size(), 0};
  for (const SharedBytes& piece : bytes.pieces()) {
    const bool is_last = &piece == &bytes.pieces().back();
    ZSTD_inBuffer input{piece.data(), piece.size(), 0};
    const std::size_t unflushed = ZSTD_compressStream2(context_.get(), &output, &input,
                                                       is_last ? ZSTD_e_flush : ZSTD_e_continue);
    CHECK_MSG(!ZSTD_isError(unflushed), ZSTD_getErrorName(unflushed));
    CHECK(input.pos == input.size && (unflushed == 0 || !is_last));
  }
  charge_.resize(ZSTD_sizeof_CCtx(context_.get()));
  compressed.resize(output.pos);
  return compressed;
}

ZstdReceiver::ZstdReceiver(std::shared_ptr<MemoryBudget> memory)
    : context_(ZSTD_createDCtx(), &ZSTD_freeDCtx), charge_(std::move(memory), 0) {
  CHECK(context_ != nullptr);
  ZSTD_DCtx_setParameter(context_.get(), ZSTD_d_windowLogMax, kStreamWindowLog);
}

void ZstdReceiver::reset() {
  ZSTD_DCtx_reset(context_.get(), ZSTD_reset_session_only);
}

bool ZstdReceiver::try_decompress(ByteView compressed, MutableByteView into) {
  ZSTD_inBuffer input{compressed.data(), compressed.size(), 0};
  ZSTD_outBuffer output{into.data(), into.size(), 0};
  // A sender never ends its zstd frame, for which the result would be 0.
  const std::size_t result = ZSTD_decompressStream(context_.get(), &output, &input);
  charge_.resize(ZSTD_sizeof_DCtx(context_.get()));
  if (result == 0 || ZSTD_isError(result) || input.pos < input.size || output.pos < output.size)
    return false;
  std::uint8_t excess = 0;
  output = {&excess, 1, 0};
  return !ZSTD_isError(ZSTD_decompressStream(context_.get(), &output, &input)) && output.pos == 0;
}

}  // namespace millrace::node
