#pragma once

#include <map>
#include <vector>

#include "base/clock.h"
#include "tests/sim/cluster/cluster_oracle.h"

namespace millrace::sim {

/// Checks what the lease promises to producers with acks=1: Z1 and Z2 of docs/invariants.md.
///
/// Owner: the SimCluster.
class LeaseOracle {
 public:
  explicit LeaseOracle(const ClusterOracle& oracle) : oracle_(oracle) {}

  /// The shards of `node` get this image.
  void on_published(NodeId node, const controller::MetadataImage& image, MonotonicTime now);
  /// `leader` has acknowledged a batch with acks=1.
  void on_acked(const TopicPartitionId& id, NodeId leader, BatchNumber number,
                MonotonicTime sent_at);
  /// The only fault until the next call begins. It may lose the records of `loss_max`.
  void begin_fault(MonotonicTime now, Duration loss_max) { faults_[now] = loss_max; }
  /// `read` is the partition's whole log.
  void check_losses(const TopicPartitionId& id, const std::map<Offset, BatchNumber>& read) const;

 private:
  struct Epoch {
    NodeId leader;
    MonotonicTime began;  // when the leader learned of it
  };
  struct Acked {
    TopicPartitionId id;
    BatchNumber number;
    MonotonicTime sent_at;
  };

  const ClusterOracle& oracle_;
  std::map<TopicPartitionId, std::map<LeaderEpoch, Epoch>> epochs_;
  std::map<MonotonicTime, Duration> faults_;
  std::vector<Acked> acked_;
};

}  // namespace millrace::sim
