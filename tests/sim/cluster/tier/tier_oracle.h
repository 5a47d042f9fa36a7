#pragma once

#include "storage/tier/tier_block.h"
#include "tests/sim/cluster/sim_cluster.h"

namespace millrace::sim {

/// Reads every committed tier from the bucket, and checks S1 to S3 of docs/invariants.md. Owner:
/// the TierScenario.
class TierOracle {
 public:
  explicit TierOracle(SimCluster& cluster) : cluster_(cluster) {}

  void on_image(const controller::MetadataImage& image);
  /// S5, for the replicas of the main topic that end where their tier does.
  void compare_keys();
  [[nodiscard]] std::uint64_t compared_tiers() const { return compared_tiers_; }
  /// The transactions that were open at the end of a tier, summed over the commits.
  [[nodiscard]] std::uint64_t spanning_transactions() const { return spanning_transactions_; }
  [[nodiscard]] std::uint64_t merges() const { return merges_; }
  [[nodiscard]] std::uint64_t pages() const { return pages_; }

 private:
  struct Tier {
    controller::TierState state;
    Offset checked_end{0};
    std::map<ProducerId, bool> is_aborted;  // of the open transactions, as their blocks say
  };

  void visit_blocks(const controller::TierState& state, Offset from,
                    const std::function<void(const storage::TierBlock&)>& visit);
  void check_block(const TopicPartitionId& id, Tier& tier, const storage::TierBlock& block);

  SimCluster& cluster_;
  std::map<TopicPartitionId, Tier> tiers_;
  std::uint64_t spanning_transactions_ = 0;
  std::uint64_t pages_ = 0;
  std::uint64_t merges_ = 0;
  std::uint64_t compared_tiers_ = 0;
};

}  // namespace millrace::sim
