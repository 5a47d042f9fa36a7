#include "tests/sim/cluster/cluster_plan.h"

#include <algorithm>
#include <numeric>

namespace millrace::sim {

using std::chrono::milliseconds;

ClusterPlan ClusterPlan::draw(Random& random) {
  constexpr std::array kBrokers{3, 3, 3, 3, 3, 3, 4, 5};
  constexpr std::array kSegments{1'000, 4'000, 20'000, 1'000'000};
  constexpr std::array kDelays{milliseconds(1), milliseconds(1), milliseconds(5), milliseconds(40)};
  ClusterPlan plan;
  plan.brokers = kBrokers[random.below(kBrokers.size())];
  plan.shards = random.chance(1, 3) ? 2 : 1;
  plan.partitions = random.chance(1, 3) ? 2 : 1;
  plan.min_isr = random.chance(1, 10) ? 1 : 2;
  plan.segment_bytes = kSegments[random.below(kSegments.size())];
  plan.has_retention = random.chance(1, 5);
  plan.trouble_time = milliseconds(random.between(10'000, 35'000));
  plan.trouble_interval = milliseconds(random.between(300, 4'000));
  plan.producer_pause = milliseconds(random.between(20, 100));
  plan.delay_max = kDelays[random.below(kDelays.size())];
  plan.lost = random.chance(1, 3) ? static_cast<std::uint32_t>(random.below(200)) : 0;
  plan.heals_few = random.chance(1, 2);
  const auto weigh = [&](std::size_t i) {
    const auto& trouble = kClusterTroubles[i];
    if (random.chance(trouble.percent, 100))
      plan.weights[i] = static_cast<std::uint32_t>(random.between(1, trouble.weight_max));
  };
  constexpr auto kRotten = static_cast<std::size_t>(ClusterTrouble::kRottenRecord);
  for (std::size_t i = 0; i < kRotten; ++i) weigh(i);
  plan.has_group = random.chance(1, 3);
  // With three brokers a partition of three replicas has nowhere to go.
  if (plan.has(ClusterTrouble::kMovePartition) && random.chance(3, 4))
    plan.brokers = std::max(plan.brokers, random.chance(1, 2) ? 4 : 5);
  plan.is_compacted = random.chance(1, 3);
  // There has to be something to compact.
  if (plan.is_compacted) plan.segment_bytes = std::min(plan.segment_bytes, 4'000);
  // A corrupt replica is repaired only if writes can continue without it. Reassignments and changes
  // of min.insync.replicas may prevent that forever.
  if (!plan.has(ClusterTrouble::kMovePartition) && !plan.has(ClusterTrouble::kMinIsr))
    weigh(kRotten);
  weigh(static_cast<std::size_t>(ClusterTrouble::kElectPreferred));
  if (random.chance(1, 6)) {
    plan.keep_orderly();
  } else {
    // Restore the generator, so that recorded seeds without this fault replay unchanged.
    const Random before = random;
    weigh(static_cast<std::size_t>(ClusterTrouble::kIsolate));
    random = before;
  }
  plan.has_transactions = Random(random).fork().chance(1, 4);
  plan.has_mixed_group = plan.has_group && Random(random).fork().fork().chance(2, 3);
  plan.has_little_memory = Random(random).fork().fork().fork().fork().chance(1, 3);
  constexpr std::array kCodecs{"gzip", "snappy", "lz4", "zstd"};
  plan.compression_type = kCodecs[Random(random).below(kCodecs.size())];
  Random for_rot = Random(random).fork().fork().fork();
  if (!plan.is_orderly && for_rot.chance(1, 24)) plan.prepare_rot(for_rot.chance(1, 2));
  return plan;
}

void ClusterPlan::prepare_rot(bool with_two_replicas) {
  has_rot = true;
  has_two_replicas = with_two_replicas;
  if (has_two_replicas) min_isr = 1;
  heals_few = false;
  has_retention = false;
  segment_bytes = std::max(segment_bytes, 4'000);
  trouble_time = milliseconds(5'000);
  for (const ClusterTrouble each :
       {ClusterTrouble::kSlowDisk, ClusterTrouble::kMinIsr, ClusterTrouble::kDeleteRecords,
        ClusterTrouble::kMovePartition, ClusterTrouble::kRottenRecord})
    weights[static_cast<std::size_t>(each)] = 0;
}

void ClusterPlan::keep_orderly() {
  is_orderly = true;
  heals_few = false;
  lost = 0;
  min_isr = std::min(min_isr, 2);
  trouble_interval = std::min<Duration>(trouble_interval, milliseconds(1'000));
  const auto moves = weights[static_cast<std::size_t>(ClusterTrouble::kMovePartition)];
  weights = {};
  weights[static_cast<std::size_t>(ClusterTrouble::kMovePartition)] = moves;
  weights[static_cast<std::size_t>(ClusterTrouble::kStop)] = 4;
  weights[static_cast<std::size_t>(ClusterTrouble::kElectPreferred)] = 4;
}

void ClusterPlan::prepare_zones() {
  brokers = 6;
  partitions = 2;
  producer_pause = std::max<Duration>(producer_pause, milliseconds(80));
  trouble_time = Duration(0);
  has_only_zone_faults = !heals_few;
  if (!has_only_zone_faults) return;
  weights = {};
  lost = 0;
  is_orderly = has_rot = has_two_replicas = has_retention = is_compacted = false;
}

ClusterPlan ClusterPlan::without(const TroubleNames& names) const {
  ClusterPlan plan = *this;
  for (std::size_t i = 0; i < kClusterTroubles.size(); ++i) {
    if (std::find(names.begin(), names.end(), kClusterTroubles[i].name) != names.end())
      plan.weights[i] = 0;
  }
  return plan;
}

ClusterPlan ClusterPlan::with(ScenarioFlags flags) const {
  ClusterPlan plan = *this;
  if (flags.all) {
    flags.mirror = flags.share = flags.conditions = true;
    plan.has_group = plan.has_mixed_group = plan.has_transactions = true;
  }
  plan.scenarios = flags;
  if (flags.zones) plan.prepare_zones();
  if (flags.tier) plan.has_transactions = plan.has_transactions || !plan.has_group;
  // The other clients would take most of the time.
  const bool has_only_conditions = flags == ScenarioFlags{.conditions = true};
  if (has_only_conditions) plan.has_group = plan.has_mixed_group = plan.has_transactions = false;
  if (has_only_conditions || flags.all) {
    plan.partitions = 1;
    plan.producer_pause = milliseconds(120);
  }
  return plan;
}

std::optional<ClusterTrouble> ClusterPlan::next(Random& random) const {
  const auto sum = std::accumulate(weights.begin(), weights.end(), std::uint64_t{0});
  if (sum == 0) return std::nullopt;
  auto drawn = random.below(sum);
  std::size_t i = 0;
  for (; drawn >= weights[i]; ++i) drawn -= weights[i];
  return static_cast<ClusterTrouble>(i);
}

}  // namespace millrace::sim
