#include <zstd.h>

#include <memory>

#include "proto/kafka/records/codecs.h"
#include "proto/kafka/records/zstd_compressor.h"

namespace millrace::kafka::codecs {

namespace {

constexpr const char* kZstd = "zstd";
// 2^27 = 128 MiB: the window of zstd's highest level, and what a decoder grants by default.
// Reserved when a frame asks for it, but resident only as far as output was written.
constexpr int kWindowLogMax = 27;

struct FreeZstdContext {
  void operator()(ZSTD_DCtx* context) const { ZSTD_freeDCtx(context); }
};

}  // namespace

Bytes compress_zstd(ByteView bytes, int level) {
  return ZstdCompressor().compress(bytes, level);
}

Status decompress_zstd(ByteView bytes, BoundedOutput& output) {
  const std::unique_ptr<ZSTD_DCtx, FreeZstdContext> context(ZSTD_createDCtx());
  CHECK(context != nullptr);
  CHECK(!ZSTD_isError(ZSTD_DCtx_setParameter(context.get(), ZSTD_d_windowLogMax, kWindowLogMax)));
  const auto claimed = ZSTD_getFrameContentSize(bytes.data(), bytes.size());
  if (claimed == ZSTD_CONTENTSIZE_ERROR) return damaged(kZstd);
  if (claimed != ZSTD_CONTENTSIZE_UNKNOWN && claimed > output.limit())
    return too_large(output.limit());
  ZSTD_inBuffer input{bytes.data(), bytes.size(), 0};
  for (;;) {
    ASSIGN_OR_RETURN(const MutableByteView room, output.room());
    ZSTD_outBuffer out{room.data(), room.size(), 0};
    const auto taken_before = input.pos;
    const auto hint = ZSTD_decompressStream(context.get(), &out, &input);
    if (ZSTD_isError(hint)) return damaged(kZstd);
    output.wrote(out.pos);
    if (hint == 0 && input.pos == input.size) return {};
    if (out.pos == 0 && input.pos == taken_before) return damaged(kZstd);
  }
}

}  // namespace millrace::kafka::codecs
