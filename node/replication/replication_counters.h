#pragma once

#include <array>
#include <cstddef>
#include <cstdint>

#include "base/duration_histogram.h"
#include "broker/shard_config.h"

namespace millrace::node {

/// Between this node and the others, since the start. Bytes are those of frames, before TLS.
struct ReplicationCounters {
  std::size_t from_leaders = 0;             // streams now, that this node opened
  std::size_t to_followers = 0;             // ... that others opened to it
  std::array<std::uint64_t, 2> bytes_in{};  // by broker::DataClass of the frame
  std::array<std::uint64_t, 2> bytes_out{};
  broker::BytesByRack racks_in;  // the same bytes by where the other node is
  broker::BytesByRack racks_out;
  std::uint64_t frames_in = 0;
  std::uint64_t frames_out = 0;
  /// For a node without a stream, or with a new one that the sender has not heard of.
  std::uint64_t messages_dropped = 0;
  /// Frames that could not be read or were not the other side's to send.
  std::uint64_t malformed = 0;
  DurationHistogram ack_times;  // see AckTimer
};

}  // namespace millrace::node
