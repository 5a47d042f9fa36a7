#pragma once

#include <algorithm>
#include <cstdint>
#include <deque>
#include <utility>

namespace millrace::cli {

struct OffsetRange {
  std::int64_t start;
  std::int64_t end;
};

/// A window that is larger than the count of missing records holds at most this many offsets.
inline constexpr std::int64_t kWindowOffsetsMax = 1 << 20;
/// A window after the first has at least this many offsets, so that a few markers cost one more
/// read.
inline constexpr std::int64_t kWindowOffsetsMin = 64;

/// Finds the offset at which the last `count` records of a partition begin. The caller reads one
/// window of offsets after the other, towards the start.
class BackwardSearch {
 public:
  BackwardSearch(OffsetRange log, std::int64_t count)
      : log_start_(log.start),
        window_{std::max(log.start, log.end - count), log.end},
        missing_(count) {}

  /// Where the window begins; the result once is_done().
  [[nodiscard]] std::int64_t offset() const { return window_.start; }
  /// A window at the log start need not be read if it cannot have too many records.
  [[nodiscard]] bool is_done() const {
    return missing_ == 0 || (window_.start == log_start_ && window_size() <= missing_);
  }

  /// Returns whether the window was read to its end.
  bool on_record(std::int64_t offset) {
    if (offset >= window_.end) return true;
    ++found_;
    if (window_size() > missing_) last_offsets_.push_back(offset);
    if (std::ssize(last_offsets_) > missing_) last_offsets_.pop_front();
    return offset + 1 == window_.end;
  }

  void end_window() {
    if (found_ >= missing_ || window_.start == log_start_) {
      if (found_ > missing_) window_.start = last_offsets_.front();
      missing_ = 0;
      return;
    }
    missing_ -= std::exchange(found_, 0);
    last_offsets_.clear();
    const std::int64_t size =
        std::max(missing_, std::clamp(2 * window_size(), kWindowOffsetsMin, kWindowOffsetsMax));
    window_ = {std::max(log_start_, window_.start - size), window_.start};
  }

 private:
  [[nodiscard]] std::int64_t window_size() const { return window_.end - window_.start; }

  std::int64_t log_start_;
  OffsetRange window_;
  std::int64_t missing_;  // records that are needed from this window and those before it
  std::int64_t found_ = 0;
  std::deque<std::int64_t> last_offsets_;  // of the window's last `missing_` records
};

}  // namespace millrace::cli
