#pragma once

#include <functional>
#include <map>
#include <set>

#include "controller/metadata/records.h"

namespace millrace::controller {

/// Chooses among the replicas that are eligible to lead, for the partitions of one transaction.
class LeaderChoice {
 public:
  LeaderChoice() = default;
  explicit LeaderChoice(std::set<NodeId> demoted) : demoted_(std::move(demoted)) {}

  /// Returns the preferred replica, else the one that has gained the fewest leaderships, and of
  /// those the first of the assignment. Demoted brokers come last. kNoNode if none is eligible.
  [[nodiscard]] NodeId choose(const Partition& partition,
                              const std::function<bool(NodeId)>& is_eligible) const;
  void count_gain(NodeId leader) { ++gained_[leader]; }

 private:
  std::set<NodeId> demoted_;
  std::map<NodeId, std::size_t> gained_;
};

}  // namespace millrace::controller
