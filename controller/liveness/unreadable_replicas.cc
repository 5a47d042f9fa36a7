#include "controller/liveness/unreadable_replicas.h"

#include <algorithm>

#include "controller/metadata/leadership.h"

namespace millrace::controller {

bool UnreadableReplicas::contains(const TopicPartitionId& id, NodeId node) const {
  const auto found = partitions_.find(id);
  return found != partitions_.end() && found->second.nodes.contains(node);
}

bool UnreadableReplicas::try_rotate_leader(const TopicPartitionId& id, MonotonicTime now) {
  Unreadable& known = partitions_[id];
  if (now < known.next_turn) return false;
  known.next_turn = now + known.turn;
  known.turn = std::min(2 * known.turn, kUnreadableTurnMax);
  return true;
}

void UnreadableReplicas::forget(NodeId node) {
  for (auto& [id, known] : partitions_) known.nodes.erase(node);
  std::erase_if(partitions_, [](const auto& each) { return each.second.nodes.empty(); });
}

void UnreadableReplicas::forget_outside_isr(const MetadataImage& image) {
  for (auto& [id, known] : partitions_) {
    const auto* state = image.partition(id);
    std::erase_if(known.nodes, [&](NodeId node) {
      return state == nullptr || !controller::contains(state->isr, node);
    });
  }
  std::erase_if(partitions_, [](const auto& each) { return each.second.nodes.empty(); });
}

}  // namespace millrace::controller
