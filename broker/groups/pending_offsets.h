#pragma once

#include <map>
#include <utility>
#include <vector>

#include "broker/groups/group_requests.h"

namespace millrace::broker {

/// The offsets of one group that are stored within transactions without a marker yet. Everything is
/// told in the order of the log, where the later of two records with one key holds, whichever
/// commits first: so it is after compaction, too.
class PendingOffsets {
 public:
  void add(ProducerId producer, const NamedPartition& partition, CommittedOffset offset);
  /// A record outside of any transaction has committed or deleted this offset.
  void supersede(const NamedPartition& partition) { pending_.erase(partition); }
  /// Ends the producer's transaction. Returns the offsets that count from now on.
  std::vector<std::pair<NamedPartition, CommittedOffset>> end(ProducerId producer, bool is_commit);

  [[nodiscard]] bool contains(const NamedPartition& partition) const {
    return pending_.contains(partition);
  }
  [[nodiscard]] std::vector<NamedPartition> partitions() const;
  /// The one that was stored last. Requires: contains(partition).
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
