#pragma once

#include <optional>

#include "base/clock.h"
#include "node/replication/frame_codec.h"

namespace millrace::node {

/// Measures how long one in-sync follower takes to acknowledge records, network and disk together,
/// one sample at a time. Each stream to a follower has one.
class AckTimer {
 public:
  /// A sample is abandoned if its records are not acknowledged in this time: their partition may be
  /// gone.
  static constexpr Duration kWaitMax = std::chrono::seconds(30);

  void on_sent(const ReplicaFrame& frame, MonotonicTime now);
  /// Returns the measured time if this frame acknowledges the sampled records.
  std::optional<Duration> on_received(const ReplicaFrame& frame, MonotonicTime now);

 private:
  struct Sent {
    TopicPartitionId id;
    broker::SessionNumber session;
    Offset from;
    MonotonicTime at;
  };
  std::optional<Sent> sent_;
};

}  // namespace millrace::node
