#include "proto/kafka/records/zstd_compressor.h"

#include <zstd.h>

#include "base/check.h"

namespace millrace::kafka {

void ZstdCompressor::Free::operator()(ZSTD_CCtx* context) const {
  ZSTD_freeCCtx(context);
}

void ZstdCompressor::Free::operator()(ZSTD_DCtx* context) const {
  ZSTD_freeDCtx(context);
}

std::vector<std::uint8_t> ZstdCompressor::compress(ByteView bytes, int level) {
  // The tables of the high levels take 16 times the window.
  constexpr int kHighLevelWindowLog = 19;
  if (!compression_) compression_.reset(ZSTD_createCCtx());
  CHECK(compression_ != nullptr);
  ZSTD_CCtx_setParameter(compression_.get(), ZSTD_c_compressionLevel, level);
  ZSTD_CCtx_setParameter(compression_.get(), ZSTD_c_windowLog,
                         level > ZSTD_CLEVEL_DEFAULT ? kHighLevelWindowLog : 0);
  std::vector<std::uint8_t> compressed(ZSTD_compressBound(bytes.size()));
  const std::size_t used = ZSTD_compress2(compression_.get(), compressed.data(), compressed.size(),
                                          bytes.data(), bytes.size());
  CHECK_MSG(!ZSTD_isError(used), ZSTD_getErrorName(used));
  compressed.resize(used);
  return compressed;
}

bool ZstdCompressor::decompresses_to(ByteView compressed, ByteView bytes) {
  if (!decompression_) decompression_.reset(ZSTD_createDCtx());
  CHECK(decompression_ != nullptr);
  const auto result = std::make_unique_for_overwrite<char[]>(bytes.size());
  const std::size_t size = ZSTD_decompressDCtx(decompression_.get(), result.get(), bytes.size(),
                                               compressed.data(), compressed.size());
  return size == bytes.size() && std::string_view(result.get(), size) == as_text(bytes);
}

std::size_t ZstdCompressor::memory_bytes() const {
  return ZSTD_sizeof_CCtx(compression_.get()) + ZSTD_sizeof_DCtx(decompression_.get());
}

}  // namespace millrace::kafka
