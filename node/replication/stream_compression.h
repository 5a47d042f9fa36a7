#pragma once

#include "node/replication/compression_bypass.h"
#include "node/replication/frame_compressor.h"

namespace millrace::node {

/// Negotiates the number of zstd streams (slots) of one replication stream, and decides which
/// frames are compressed. Owned by the ReplicationHost, inside its gate.
class StreamCompression {
 public:
  struct Choice {
    std::uint32_t slots = 0;   // 0: the frame is sent plain
    bool is_bypassed = false;  // only because compression would slow the stream down
  };

  /// On the follower: returns the compression_slots of its next frame, which is 0 if the leader
  /// knows `own_slots` already.
  std::uint32_t announce_slots(std::uint32_t own_slots);
  /// On the follower: frames in flight may still use any number of slots that it has announced.
  [[nodiscard]] std::uint32_t announced_slots_max() const { return announced_slots_max_; }

  /// On the leader, for the compression_slots of each frame of the follower.
  void on_announced_slots(std::uint32_t slots);
  /// On the leader, for each frame that it begins to send. `has_backlog`: more frames wait.
  Choice choose(std::size_t frame_bytes, std::span<const TopicRecords> records,
                std::uint32_t own_slots, bool has_backlog, MonotonicTime now);

 private:
  std::uint32_t announced_slots_ = 0;
  std::uint32_t announced_slots_max_ = 0;
  CompressionBypass bypass_;
};

}  // namespace millrace::node
