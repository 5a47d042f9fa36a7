#pragma once

#include <map>
#include <utility>
#include <vector>

#include "broker/groups/group_requests.h"

namespace millrace::broker {

/// The offsets that one group has committed in transactions that have no marker yet. The caller
/// reports all events in log order. If two records have the same key, the later record in the log
/// wins, no matter which transaction commits first. Compaction gives the same result.
class PendingOffsets {
 public:
  void add(ProducerId producer, const NamedPartition& partition, CommittedOffset offset);
  /// Drops the partition's pending offsets, because a later non-transactional record has committed
  /// or deleted the offset.
  void supersede(const NamedPartition& partition) { pending_.erase(partition); }
  /// Ends the producer's transaction. Returns the offsets that take effect.
  std::vector<std::pair<NamedPartition, CommittedOffset>> end(ProducerId producer, bool is_commit);

  [[nodiscard]] bool contains(const NamedPartition& partition) const {
    return pending_.contains(partition);
  }
  [[nodiscard]] std::vector<NamedPartition> partitions() const;
  /// Returns the pending offset that was stored last. Requires: contains(partition).
  [[nodiscard]] const CommittedOffset& newest(const NamedPartition& partition) const {
    return pending_.at(partition).back().offset;
  }
  [[nodiscard]] bool empty() const { return pending_.empty(); }

 private:
  struct Pending {
    ProducerId producer;
    CommittedOffset offset;
  };

  std::map<NamedPartition, std::vector<Pending>> pending_;  // oldest first, one for each producer
};

}  // namespace millrace::broker
