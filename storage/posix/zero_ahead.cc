#include "storage/posix/zero_ahead.h"

#include <unistd.h>

#include <algorithm>
#include <array>

namespace millrace::storage {
namespace {

/// One write for each page. A larger write gets one large folio of the page cache, all of which
/// every later sync of a few bytes would have to examine.
constexpr std::uint64_t kPageBytes = 4096;
constexpr std::array<std::uint8_t, kPageBytes> kZeros{};

}  // namespace

void ZeroAhead::reset(std::uint64_t size) {
  const std::lock_guard lock(mutex_);
  blank_from_ = 0;
  size_ = size;
}

void ZeroAhead::before_write(int descriptor, std::uint64_t position, std::uint64_t count) {
  const std::lock_guard lock(mutex_);
  const std::uint64_t end = position + count;
  if (end <= blank_from_) return;
  blank_from_ = end;
  if (count > kSmallWriteBytesMax) return;
  const std::uint64_t until = std::min(size_, (end + kStepBytes) / kPageBytes * kPageBytes);
  while (blank_from_ < until) {
    const auto bytes = std::min(kPageBytes - blank_from_ % kPageBytes, until - blank_from_);
    const auto wrote = ::pwrite(descriptor, kZeros.data(), bytes, static_cast<off_t>(blank_from_));
    if (wrote <= 0) return;
    blank_from_ += static_cast<std::uint64_t>(wrote);
  }
}

}  // namespace millrace::storage
