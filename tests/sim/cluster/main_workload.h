#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "tests/sim/cluster/consumer.h"
#include "tests/sim/cluster/producers.h"
#include "tests/sim/cluster/session_checker.h"
#include "tests/sim/cluster/sim_cluster.h"

namespace millrace::sim {

/// The clients of every run: two producers and a consumer for each partition of the main topic,
/// and a SessionChecker. Owner: the ClusterWorld.
class MainWorkload {
 public:
  MainWorkload(SimCluster& cluster, Random& random) : cluster_(cluster), random_(random) {}

  static controller::NewTopic topic(const ClusterPlan& plan);
  void start();
  Consumer& consumer(std::size_t partition) { return *consumers_[partition]; }
  /// Whether every partition has acknowledged this many batches with acks=all that were made after
  /// `since`.
  [[nodiscard]] bool has_written(std::uint64_t batches, MonotonicTime since) const;
  /// Stops the producers, and reads all records once more from the start.
  void check_reads();
  [[nodiscard]] std::string describe() const;

 private:
  void restart_a_follower();
  void read_from_start();

  SimCluster& cluster_;
  Random& random_;
  std::vector<std::unique_ptr<IdempotentProducer>> producers_;
  std::vector<std::unique_ptr<PlainProducer>> plain_producers_;
  std::vector<std::unique_ptr<Consumer>> consumers_;
  std::vector<std::unique_ptr<Consumer>> past_consumers_;  // responses may still arrive
  std::optional<SessionChecker> session_checker_;
};

}  // namespace millrace::sim
