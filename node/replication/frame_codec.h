#pragma once

#include <cstddef>
#include <vector>

#include "base/result.h"
#include "broker/replication/messages.h"

/// Encodes and decodes the messages between replicas (docs/formats/replication.md) without copying
/// the records. Only this codec uses their protobuf messages.
namespace millrace::node {

/// Messages that are sent together, in order, in one direction.
struct ReplicaFrame {
  broker::DataClass data_class = broker::DataClass::kInSync;  // see SendQueue
  std::vector<broker::ReplicaMessage> messages;
  /// How many zstd streams the sender can decompress from now on; 0 means unchanged.
  std::uint32_t compression_slots = 0;
  /// From a leader: no further records are likely before this frame's are acknowledged.
  bool is_lone = false;

  friend bool operator==(const ReplicaFrame&, const ReplicaFrame&) = default;
};

inline constexpr std::size_t kPartsPerFrameMax = 8192;
inline constexpr std::size_t kFrameHeaderBytesMax = 1 << 20;

/// The first piece of the result is the header, and the others are records. Requires: at most
/// kPartsPerFrameMax messages.
BytesChain encode(const ReplicaFrame& frame);
/// Accepts only ids, classes and outcomes that this release knows, and no negative position except
/// the value for "none". Does not validate the records. Errors: kMalformed.
Result<ReplicaFrame> decode_replica_frame(const SharedBytes& bytes);

/// The partition that a message is about.
[[nodiscard]] const TopicPartitionId& partition_of(const broker::ReplicaMessage& message);

}  // namespace millrace::node
