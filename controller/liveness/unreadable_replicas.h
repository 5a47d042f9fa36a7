#pragma once

#include <map>
#include <set>

#include "base/clock.h"
#include "controller/metadata/image.h"

namespace millrace::controller {

/// How long a partition keeps a leader that cannot read some of its records, when all other
/// candidates have unreadable records too. The time doubles with each change of leader.
inline constexpr Duration kUnreadableTurnMin = std::chrono::seconds(10);
inline constexpr Duration kUnreadableTurnMax = std::chrono::seconds(160);

/// The replicas that have reported unreadable records but are still needed in the ISR. Other
/// replicas are preferred as leaders. Not persisted: a new active controller learns of such a
/// replica when that replica leads again.
///
/// Owner: the controller, on the metadata loop.
class UnreadableReplicas {
 public:
  void note(const TopicPartitionId& id, NodeId node) { partitions_[id].nodes.insert(node); }
  [[nodiscard]] bool contains(const TopicPartitionId& id, NodeId node) const;
  /// Returns whether leadership may move to another of these replicas now, which may be able to
  /// read what the current leader cannot. Returning true starts the next waiting period.
  bool try_rotate_leader(const TopicPartitionId& id, MonotonicTime now);
  /// Forgets the broker's replicas: after a restart it may be able to read the records.
  void forget(NodeId node);
  /// Forgets the replicas that have left the ISR: they copy the records again.
  void forget_outside_isr(const MetadataImage& image);

 private:
  struct Unreadable {
    std::set<NodeId> nodes;
    MonotonicTime next_turn;
    Duration turn = kUnreadableTurnMin;
  };

  std::map<TopicPartitionId, Unreadable> partitions_;
};

}  // namespace millrace::controller
