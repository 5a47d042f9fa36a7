#pragma once

#include "health/cluster_snapshot.h"

namespace millrace::health {

/// A healthy cluster without topics: nodes 1 to 3 in the racks a to c, all voters, led by node 1.
inline ClusterSnapshot three_zones() {
  ClusterSnapshot cluster;
  cluster.quorum.leader = NodeId(1);
  for (int id = 1; id <= 3; ++id) {
    cluster.brokers.push_back({NodeId(id), std::string(1, static_cast<char>('a' + id - 1))});
    cluster.quorum.voters.push_back({.node = NodeId(id),
                                     .role = id == 1 ? "leader" : "voter",
                                     .log_end_offset = 7,
                                     .last_fetch_ms_ago = 10});
  }
  return cluster;
}

/// A topic of one partition on the first `replicas` nodes, led by node 1.
inline TopicState topic_on(const std::string& name, int replicas, int in_sync, int min_isr) {
  PartitionState partition{.index = PartitionIndex(0),
                           .leader = NodeId(1),
                           .min_isr = min_isr,
                           .replication_factor = replicas};
  for (int id = 1; id <= replicas; ++id) partition.replicas.emplace_back(id);
  for (int id = 1; id <= in_sync; ++id) partition.isr.emplace_back(id);
  return {name, min_isr, {partition}};
}

}  // namespace millrace::health
