#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <span>
#include <vector>

#include "base/ids.h"

namespace millrace::broker {

[[nodiscard]] inline bool contains(std::span<const NodeId> nodes, NodeId node) {
  return std::find(nodes.begin(), nodes.end(), node) != nodes.end();
}

/// The committed metadata of one partition.
struct LeaderAndIsr {
  NodeId leader = kNoNode;
  LeaderEpoch leader_epoch = kNoLeaderEpoch;
  PartitionEpoch partition_epoch;
  std::vector<NodeId> replicas;
  std::vector<NodeId> isr;
  std::vector<NodeId> elr;  // not in sync, but with all committed records
  std::int32_t min_insync_replicas = 1;

  friend bool operator==(const LeaderAndIsr&, const LeaderAndIsr&) = default;
};

/// The committed metadata of one broker.
struct BrokerState {
  BrokerEpoch epoch = kNoBrokerEpoch;  // of the incarnation that registered last
  bool is_fenced = true;
  friend bool operator==(const BrokerState&, const BrokerState&) = default;
};
using BrokerStates = std::map<NodeId, BrokerState>;

}  // namespace millrace::broker
