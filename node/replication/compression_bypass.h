#pragma once

#include <optional>

#include "base/clock.h"

namespace millrace::node {

/// Decides when a stream sends plain frames because compression would slow it down. Once a backlog
/// has lasted for kBacklogTime, the stream uses whichever way has taken less time for each byte, so
/// a slow link stays compressed. A value without a clock of its own.
class CompressionBypass {
 public:
  static constexpr Duration kBacklogTime = std::chrono::milliseconds(50);
  /// After this long, both ways are measured again.
  static constexpr Duration kMeasurementAgeMax = std::chrono::seconds(5);

  /// Returns whether to compress the frame of `bytes` that the stream begins to send.
  /// `has_backlog`: more frames wait behind it.
  bool on_frame(std::size_t bytes, bool has_backlog, MonotonicTime now);

 private:
  struct Measurement {
    double bytes = 0;
    double seconds = 0;
  };

  std::optional<MonotonicTime> backlog_since_;
  Measurement compressed_;
  Measurement plain_;
  // Of the previous frame:
  MonotonicTime began_at_;
  bool was_compressed_ = true;
};

}  // namespace millrace::node
