#pragma once

#include <map>
#include <vector>

#include "broker/partition/messages.h"

namespace millrace::broker {

/// Clients' appends that wait until their replica can accept them, or has to reject them: see
/// Partition::may_accept_soon(). A rejection would cost the producer a Metadata request and a
/// backoff. Owned by the PartitionHost.
///
/// The appends of a partition keep their order. Their frames count against the memory for requests,
/// and a replica holds them for at most kLeaseRenewalTime or a hand-over.
class HeldAppends {
 public:
  [[nodiscard]] bool holds(const TopicPartitionId& id) const { return held_.contains(id); }
  void add(AppendRequest request) { held_[request.id].push_back(std::move(request)); }
  /// Makes the partition's appends part of the next take_released().
  void release(const TopicPartitionId& id) {
    if (holds(id)) released_.push_back(id);
  }
  [[nodiscard]] bool has_released() const { return !released_.empty(); }
  std::vector<AppendRequest> take_released();

 private:
  std::map<TopicPartitionId, std::vector<AppendRequest>> held_;
  std::vector<TopicPartitionId> released_;  // still in `held_`, so that later appends queue behind
};

}  // namespace millrace::broker
