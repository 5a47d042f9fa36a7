#pragma once

#include "tests/sim/cluster/scenario.h"
#include "tests/sim/cluster/tier/tier_oracle.h"

namespace millrace::sim {

/// Switches tiered storage on for the topics of the other scenarios, whose clients then check it.
/// The bucket has faults and outages. Some runs end with the loss of all disks, or of all but one.
class TierScenario final : public Scenario {
 public:
  explicit TierScenario(const ScenarioContext& context)
      : cluster_(context.cluster), random_(context.random), workload_(context.workload) {}

  void start() override { act_later(); }
  void inject_faults() override { cluster_.bucket().has_faults = true; }
  void on_faults_ended() override;
  void check_idle() override;
  void check_last() override;
  void on_image(const controller::MetadataImage& image) override { oracle_.on_image(image); }
  [[nodiscard]] bool has_corrupted_files() const override { return has_lost_disks_; }
  void add_counts(EventCounts& counts) const override;

 private:
  void act_later();
  void maybe_alter(const controller::Topic& topic);
  void elect_unclean_leaders();
  void pause_uploads(bool is_paused);
  [[nodiscard]] std::string why_unsettled(const std::set<TopicPartitionId>& ids) const;
  void await_settled(const std::set<TopicPartitionId>& ids);

  SimCluster& cluster_;
  Random& random_;
  MainWorkload& workload_;
  TierOracle oracle_{cluster_};
  const bool loses_disks_ = random_.chance(1, 3);
  const bool switches_off_ = random_.chance(1, 4);
  bool is_healed_ = false;
  bool has_lost_disks_ = false;
  std::uint64_t trimmed_replicas_ = 0;
};

}  // namespace millrace::sim
