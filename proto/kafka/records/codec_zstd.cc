#include <zstd.h>

#include <memory>

#include "proto/kafka/records/codecs.h"

namespace millrace::kafka::codecs {

namespace {

constexpr const char* kZstd = "zstd";
// 2^27 = 128 MiB: the window of zstd's highest level, and what a decoder grants by default.
// Reserved when a frame asks for it, but resident only as far as output was written.
constexpr int kWindowLogMax = 27;

struct FreeZstdContext {
  void operator()(ZSTD_DCtx* context) const { ZSTD_freeDCtx(context); }
  void operator()(ZSTD_CCtx* context) const { ZSTD_freeCCtx(context); }
};

}  // namespace

Bytes compress_zstd(ByteView bytes, int level) {
  Bytes out(ZSTD_compressBound(bytes.size()));
  const int chosen = level == 0 ? ZSTD_CLEVEL_DEFAULT : level;
  const std::unique_ptr<ZSTD_CCtx, FreeZstdContext> context(ZSTD_createCCtx());
  CHECK(context != nullptr);
  ZSTD_CCtx_setParameter(context.get(), ZSTD_c_compressionLevel, chosen);
  // The tables of the high levels take 16 times the window.
  constexpr int kHighLevelWindowLog = 19;
  if (chosen > ZSTD_CLEVEL_DEFAULT)
    ZSTD_CCtx_setParameter(context.get(), ZSTD_c_windowLog, kHighLevelWindowLog);
  const auto used =
      ZSTD_compress2(context.get(), out.data(), out.size(), bytes.data(), bytes.size());
  CHECK_MSG(!ZSTD_isError(used), ZSTD_getErrorName(used));
  out.resize(used);
  return out;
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
