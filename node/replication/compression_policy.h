#pragma once

#include <string>

#include "controller/metadata/image.h"
#include "node/replication/frame_codec.h"
#include "node/replication/frame_compressor.h"

namespace millrace::node {

inline constexpr std::string_view kReplicationCompressionSetting =
    "millrace.replication.compression";

/// What one metadata image says about the compression of this node's replication. Immutable.
struct CompressionPolicy {
  NodeId self;
  controller::ImagePtr image = controller::MetadataImage::empty();
  std::string default_mode{};      // the node's millrace.replication.compression
  std::uint64_t memory_bytes = 0;  // for all zstd streams of the node

  /// Returns nothing if either node has no rack.
  [[nodiscard]] std::optional<bool> is_in_other_rack(NodeId node) const;
  /// How many zstd streams this node may have to each other node, and from it. 0 below
  /// millrace.version 5.
  [[nodiscard]] std::uint32_t slot_count() const;
  [[nodiscard]] bool compresses(const TopicId& topic, NodeId follower) const;
  /// Returns the records of a leader's frame, in order. Batches that are compressed already are not
  /// to be compressed again.
  [[nodiscard]] std::vector<TopicRecords> records_of(const ReplicaFrame& frame,
                                                     NodeId follower) const;
};

}  // namespace millrace::node
