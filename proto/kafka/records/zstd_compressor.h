#pragma once

#include <memory>
#include <vector>

#include "base/bytes.h"

struct ZSTD_CCtx_s;
struct ZSTD_DCtx_s;

namespace millrace::kafka {

/// Keeps zstd's contexts between batches. A new context executes cpuid, which a virtual machine
/// takes long for. One thread at a time.
class ZstdCompressor {
 public:
  std::vector<std::uint8_t> compress(ByteView bytes, int level);
  [[nodiscard]] bool decompresses_to(ByteView compressed, ByteView bytes);
  [[nodiscard]] std::size_t memory_bytes() const;

 private:
  struct Free {
    void operator()(ZSTD_CCtx_s* context) const;
    void operator()(ZSTD_DCtx_s* context) const;
  };

  // Null before their first use.
  std::unique_ptr<ZSTD_CCtx_s, Free> compression_;
  std::unique_ptr<ZSTD_DCtx_s, Free> decompression_;
};

}  // namespace millrace::kafka
