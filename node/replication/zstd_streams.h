#pragma once

#include <memory>
#include <vector>

#include "base/bytes.h"
#include "base/memory_budget.h"
#include "base/result.h"

struct ZSTD_CCtx_s;
struct ZSTD_DCtx_s;

namespace millrace::node {

/// The sending end of a zstd stream, whose pieces may refer to the earlier ones. One thread at a
/// time.
class ZstdSender {
 public:
  /// Its context counts against `memory`, which may be null.
  explicit ZstdSender(std::shared_ptr<MemoryBudget> memory);
  /// Begins a stream without history.
  void reset();
  /// The receiver can decompress the result at once, if it has had all earlier ones.
  std::vector<std::uint8_t> compress(const BytesChain& bytes);

 private:
  std::unique_ptr<ZSTD_CCtx_s, std::size_t (*)(ZSTD_CCtx_s*)> context_;
  MemoryCharge charge_;
};

/// The receiving end. One thread at a time.
class ZstdReceiver {
 public:
  explicit ZstdReceiver(std::shared_ptr<MemoryBudget> memory);
  void reset();
  /// Returns whether `compressed` is valid and fills `into` exactly. If not, the stream is
  /// unusable.
  [[nodiscard]] bool try_decompress(ByteView compressed, MutableByteView into);

 private:
  std::unique_ptr<ZSTD_DCtx_s, std::size_t (*)(ZSTD_DCtx_s*)> context_;
  MemoryCharge charge_;
};

/// The memory of one sender and one receiver together.
inline constexpr std::uint64_t kZstdStreamBytes = 2'000'000;

}  // namespace millrace::node
