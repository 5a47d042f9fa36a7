#pragma once

#include <array>
#include <cstddef>
#include <cstdint>

#include "base/duration_histogram.h"
#include "broker/shard_config.h"

namespace millrace::node {

/// Replication traffic between this node and the others since startup. Bytes are those of frames,
/// after compression and before TLS.
struct ReplicationCounters {
  std::size_t from_leaders = 0;             // open streams that this node opened
  std::size_t to_followers = 0;             // open streams that other nodes opened
  std::array<std::uint64_t, 2> bytes_in{};  // by broker::DataClass of the frame
  std::array<std::uint64_t, 2> bytes_out{};
  broker::BytesByRack racks_in;  // the same bytes by the other node's rack
  broker::BytesByRack racks_out;
  std::uint64_t plain_bytes_out = 0;  // before compression
  std::uint64_t bypassed_bytes = 0;   // see CompressionBypass
  std::uint64_t frames_in = 0;
  std::uint64_t frames_out = 0;
  std::uint64_t deferred_reads = 0;  // see ReadDeferral
  /// Messages for a node without a stream, or with a new stream that the shard does not know yet.
  std::uint64_t messages_dropped = 0;
  /// Frames that could not be decoded, or that the other side may not send in its role.
  std::uint64_t malformed = 0;
  DurationHistogram ack_times;  // see AckTimer
};

}  // namespace millrace::node
