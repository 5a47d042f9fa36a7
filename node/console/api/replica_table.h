#pragma once

#include <map>
#include <utility>

#include "node/console/report_collector.h"

namespace millrace::node {

/// Finds the replicas in the reports of all nodes. The reports outlive the table.
class ReplicaTable {
 public:
  explicit ReplicaTable(const CollectedReports& reports) {
    for (const auto& [node, collected] : reports) {
      if (!collected.report) continue;
      for (const ReplicaReport& replica : collected.report->replicas)
        replicas_.emplace(std::pair(replica.id, node), &replica);
    }
  }

  /// Returns null if the node has not reported the replica.
  [[nodiscard]] const ReplicaReport* find(const TopicPartitionId& id, NodeId node) const {
    const auto found = replicas_.find({id, node});
    return found == replicas_.end() ? nullptr : found->second;
  }

 private:
  std::map<std::pair<TopicPartitionId, NodeId>, const ReplicaReport*> replicas_;
};

}  // namespace millrace::node
