#pragma once

#include <string>

#include "controller/metadata/image.h"

namespace millrace::node {

enum class VoteState {
  kCounts,
  kNotWanted,
  kRequested,    // with controller.quorum.auto.join.enable
  kOfOtherDisk,  // the quorum knows this node with an earlier directory
  kDiscounted,   // docs/decisions/0010-votes-from-a-reformatted-disk.md
};

/// Decides when a rolling restart may go on from this node to the next one. Once open, the gate
/// stays open: if the failure of one node made the others unready, clients could bootstrap from
/// none.
///
/// Owner: ClusterMember. On the metadata loop.
class RolloutGate {
 public:
  /// Returns what the rollout has to wait for, or an empty text. Requires: the node serves.
  std::string check(NodeId node, const controller::MetadataImage& image, VoteState vote);

 private:
  bool is_open_ = false;
};

}  // namespace millrace::node
