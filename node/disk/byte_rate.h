#pragma once

#include <cstdint>

#include "base/clock.h"

namespace millrace::node {

/// Throttles work to a number of bytes per second. An idle period earns no credit.
class ByteRate {
 public:
  explicit ByteRate(double bytes_per_second) : bytes_per_second_(bytes_per_second) {}

  void set(double bytes_per_second) { bytes_per_second_ = bytes_per_second; }

  /// How long to wait after `bytes` were spent at `now`.
  [[nodiscard]] Duration spend(std::uint64_t bytes, MonotonicTime now);

 private:
  double bytes_per_second_;
  MonotonicTime free_at_;  // when everything spent so far is paid for
};

}  // namespace millrace::node
