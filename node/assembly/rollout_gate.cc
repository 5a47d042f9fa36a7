#include "node/assembly/rollout_gate.h"

#include <fmt/format.h>

#include <algorithm>

namespace millrace::node {

namespace {

/// A reassignment may take days, and the partition has all its other replicas meanwhile. Without a
/// leader, no replica can catch up.
bool is_catching_up(NodeId node, const controller::Partition& partition) {
  const auto* const place = std::ranges::find(partition.replicas, node);
  if (place == partition.replicas.end() || partition.leader == kNoNode) return false;
  const bool is_added = ((partition.adding >> (place - partition.replicas.begin())) & 1) != 0;
  return !is_added && std::ranges::count(partition.isr, node) == 0;
}

std::string describe_lagging_replicas(NodeId node, const controller::MetadataImage& image) {
  std::size_t count = 0;
  for (const controller::Topic* topic : image.topics()) {
    for (std::size_t i = 0; i < topic->partitions.size(); ++i)
      count += is_catching_up(node, topic->partitions[i]) ? 1 : 0;
  }
  // No names: this path needs no authentication.
  return count == 0 ? ""
                    : fmt::format(
                          "this node's replicas are not all in sync ({} left); millrace cluster "
                          "health names their topics",
                          count);
}

std::string describe_missing_vote(NodeId node, VoteState vote) {
  switch (vote) {
    case VoteState::kRequested:
      return "this node has not got its vote yet; its log has the reason";
    case VoteState::kOfOtherDisk:
      return fmt::format(
          "an earlier disk of this node still has its vote; if that disk is lost, run millrace "
          "quorum remove-voter --node {} --force",
          node.value());
    case VoteState::kDiscounted:
      return "this node's vote does not count until it has copied the metadata";
    case VoteState::kCounts:
    case VoteState::kNotWanted:
      break;
  }
  return "";
}

}  // namespace

std::string RolloutGate::check(NodeId node, const controller::MetadataImage& image,
                               VoteState vote) {
  if (is_open_) return "";
  std::string reason = describe_missing_vote(node, vote);
  if (reason.empty()) reason = describe_lagging_replicas(node, image);
  is_open_ = reason.empty();
  return reason;
}

}  // namespace millrace::node
