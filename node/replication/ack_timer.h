#pragma once

#include <optional>

#include "base/clock.h"
#include "node/replication/frame_codec.h"

namespace millrace::node {

/// Times how long one in-sync follower takes to acknowledge records, one sample at a time: network
/// and its disk together. A value of the stream to that follower.
class AckTimer {
 public:
  /// Records that are not acknowledged within this are given up: their partition may be gone.
  static constexpr Duration kWaitMax = std::chrono::seconds(30);

  void on_sent(const ReplicaFrame& frame, MonotonicTime now);
  /// A sample, if this frame completes one.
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
