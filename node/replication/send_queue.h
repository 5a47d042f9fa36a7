#pragma once

#include <absl/container/flat_hash_map.h>

#include <array>
#include <deque>

#include "node/replication/frame_codec.h"

namespace millrace::node {

/// The messages that wait to be sent on one replication stream. While one frame is in flight the
/// next one grows: an idle stream sends at once, and a busy one sends large frames, which cost far
/// less per byte.
///
/// Owner: ReplicationHost. A value.
/// 1. Messages about one partition are sent in the order in which they were pushed.
/// 2. In-sync data and all messages without data are sent before catch-up data, unless that would
///    violate 1.
class SendQueue {
 public:
  /// Returns false if the queue is full (kWaitingBytesMax). Credit bounds what a leader sends, so a
  /// full queue means that the follower violates the protocol, or that there is a bug.
  [[nodiscard]] bool push(broker::ReplicaMessage message);
  /// Returns a frame of about kFrameBytesTarget, or less if less is queued. Requires: !empty().
  ReplicaFrame pop();
  [[nodiscard]] bool empty() const { return lanes_[0].empty() && lanes_[1].empty(); }

 private:
  std::array<std::deque<broker::ReplicaMessage>, 2> lanes_;         // by class
  absl::flat_hash_map<TopicPartitionId, std::size_t> catching_up_;  // messages in the second lane
  std::size_t bytes_ = 0;
};

inline constexpr std::size_t kFrameBytesTarget = 1 << 20;
inline constexpr std::size_t kWaitingBytesMax = 1 << 30;

}  // namespace millrace::node
