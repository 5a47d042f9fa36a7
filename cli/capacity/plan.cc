#include "cli/capacity/plan.h"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>

#include "base/memory_needs.h"

namespace millrace::cli {
namespace {

constexpr double kMiB = 0x1p20;
constexpr double kGiB = 0x1p30;
constexpr double kHoursAMonth = 730;
/// The share of the nodes that survive the loss of a zone, and of the clients that are in another
/// zone than a given leader.
constexpr double kOtherZones = (kZones - 1.0) / kZones;
constexpr double kVolumeFillMax = 0.7;
constexpr double kPageCacheShare = 0.75;
/// With this much, the budget for requests and responses has its full size.
constexpr std::uint64_t kProductionMemoryBytesMin = 1 << 30;
// The throughput and IOPS that the base price of gp3 includes.
constexpr std::int64_t kIncludedMibps = 125;
constexpr std::int64_t kIncludedIops = 3000;
constexpr std::int64_t kIopsPerMibps = 4;
constexpr std::int64_t kVolumeGibMin = 20;
/// As deploy/aws/node.yaml has it.
constexpr std::int64_t kRootVolumeGib = 16;

std::int64_t rounded_up(double value) {
  return std::llround(std::ceil(value));
}

/// Bytes through one resource of a node for each byte that is produced, times the number of nodes.
struct Amplification {
  double normal;
  double zone_down;
};

/// Lost replicas are not recreated, so a survivor writes what it wrote before.
Amplification disk_amplification(const Workload& load) {
  return {load.replication + load.cold_groups, load.replication + load.cold_groups / kOtherZones};
}

std::vector<IngressLimit> limits_of(const Workload& load, const CapacityPlan& plan,
                                    const InstanceType& type) {
  const auto limit = [&](const char* name, double per_node, Amplification by) {
    // Nothing may be sent at all: with one replica and no consumer.
    const auto ingress = [&](double factor) {
      return per_node * plan.nodes / std::max(factor, 1.0);
    };
    return IngressLimit{
        name,
        fmt::format("{:.0f} x {} / {:.3g}", per_node / 1e6, plan.nodes, std::max(by.normal, 1.0)),
        ingress(by.normal), ingress(by.zone_down),
        load.peak_bytes_per_second / ingress(std::max(by.normal, by.zone_down))};
  };
  const double network = type.network_gbit_per_second * 1e9 / 8;
  const double replicas = load.replication;
  const double followers_left = std::max(replicas * kOtherZones - 1, 0.0);
  return {limit("volume", static_cast<double>(plan.volume_mibps) * kMiB, disk_amplification(load)),
          limit("ebs", type.ebs_mb_per_second * 1e6, disk_amplification(load)),
          limit("network_in", network, {replicas, replicas}),
          limit("network_out", network,
                {load.consumer_groups + replicas - 1,
                 (load.consumer_groups + followers_left) / kOtherZones})};
}

MonthlyCost cost_of(const Workload& load, const CapacityPlan& plan, const Prices& prices) {
  const double volume =
      static_cast<double>(plan.volume_gib) * prices.gp3_gib_month +
      static_cast<double>(plan.volume_mibps - kIncludedMibps) * prices.gp3_mibps_month +
      static_cast<double>(plan.volume_iops - kIncludedIops) * prices.gp3_iops_month;
  const double crossing = load.bytes_per_second * 3600 * kHoursAMonth / 1e9 * prices.cross_az_gb;
  const double zones_without_replica = std::max(kZones - load.replication, 0);
  const int followers_in_leaders_zone = (load.replication - 1) / kZones;
  return {
      .instances = plan.nodes * prices.instances.at(plan.instance).dollars_per_hour * kHoursAMonth,
      .volumes = plan.nodes * volume,
      .replication = crossing * (load.replication - 1 - followers_in_leaders_zone),
      .producers = crossing * kOtherZones,
      .consumers = crossing * load.consumer_groups *
                   (load.follower_fetch ? zones_without_replica / kZones : kOtherZones)};
}

/// The ingress that loads a node as much as the mean load and the copy of its volume together.
double rebuild_ingress(const Workload& load, const PlanChoices& choices) {
  if (choices.rebuild_seconds_max <= 0) return 0;
  return load.bytes_per_second + load.retained_bytes / choices.rebuild_seconds_max;
}

void size_volume(const Workload& load, const PlanChoices& choices, CapacityPlan& plan) {
  // Retention deletes whole segments, so each replica holds up to one more, of 1 GiB.
  const double gib =
      load.retained_bytes / kGiB / kVolumeFillMax + static_cast<double>(load.partitions);
  plan.needed_gib = rounded_up(gib * load.replication / plan.nodes);
  plan.volume_gib =
      choices.volume_gib.value_or(std::clamp(plan.needed_gib, kVolumeGibMin, kVolumeGibMax));
  const double ingress =
      std::max(load.peak_bytes_per_second / choices.use_max, rebuild_ingress(load, choices));
  const double mibps = ingress / kMiB * disk_amplification(load).zone_down / plan.nodes;
  plan.volume_mibps =
      choices.volume_mibps.value_or(std::clamp(rounded_up(mibps), kIncludedMibps, kVolumeMibpsMax));
  plan.volume_iops = std::max(kIncludedIops, plan.volume_mibps * kIopsPerMibps);
}

/// Fills in the rest of `plan`, whose instance type and number of nodes are set.
CapacityPlan completed(CapacityPlan plan, const Workload& load, const PlanChoices& choices,
                       const Prices& prices) {
  const InstanceType& type = prices.instances.at(plan.instance);
  size_volume(load, choices, plan);
  plan.limits = limits_of(load, plan, type);
  const double share =
      static_cast<double>(load.replication) / plan.nodes;  // of all data, on one node
  plan.strain = std::max(
      {plan.binding().used / choices.use_max,
       static_cast<double>(plan.needed_gib) / static_cast<double>(plan.volume_gib), share});
  plan.needed_memory_bytes = std::max(
      kProductionMemoryBytesMin, needed_memory_bytes(static_cast<std::uint64_t>(
                                     rounded_up(static_cast<double>(load.partitions) * share))));
  const double memory_used =
      static_cast<double>(plan.needed_memory_bytes) / (type.memory_gib * kGiB);
  plan.lacks_memory = memory_used > 1;
  plan.strain = std::max(plan.strain, memory_used);
  plan.page_cache_seconds =
      type.memory_gib * kGiB * kPageCacheShare / (load.bytes_per_second * share);
  const double intake =
      std::min({plan.limits[0].normal, plan.limits[1].normal, plan.limits[2].normal});
  plan.rebuilds_too_slowly = rebuild_ingress(load, choices) > intake;
  plan.strain = std::max(plan.strain, rebuild_ingress(load, choices) / intake);
  const double spare = intake - load.bytes_per_second;
  if (spare >= 1 && load.replication > 1) plan.rebuild_seconds = load.retained_bytes / spare;
  plan.cost = cost_of(load, plan, prices);
  return plan;
}

/// Of two plans that cost about the same, the one that was tried first wins: it has fewer nodes.
bool is_better_plan(const CapacityPlan& plan, const CapacityPlan& than) {
  if (plan.fits() != than.fits()) return plan.fits();
  if (!plan.fits() && plan.strain != than.strain) return plan.strain < than.strain;
  const double margin = plan.nodes > than.nodes ? 0.95 : 1;
  return plan.cost.instances + plan.cost.volumes <
         margin * (than.cost.instances + than.cost.volumes);
}

}  // namespace

std::int64_t CapacityPlan::gp3_quota_tib() const {
  return rounded_up(nodes * static_cast<double>(volume_gib + kRootVolumeGib) / 1024);
}

const IngressLimit& CapacityPlan::binding() const {
  return *std::max_element(limits.begin(), limits.end(),
                           [](const auto& a, const auto& b) { return a.used < b.used; });
}

CapacityPlan plan_capacity(const Workload& workload, const PlanChoices& choices,
                           const Prices& prices) {
  CapacityPlan best;
  for (int count = choices.nodes_per_az.value_or(1);
       count <= choices.nodes_per_az.value_or(kNodesPerZoneMax); ++count) {
    for (const auto& [name, type] : prices.instances) {
      if (choices.instance.value_or(name) != name) continue;
      auto plan = completed({.instance = name, .nodes = kZones * count}, workload, choices, prices);
      if (best.nodes == 0 || is_better_plan(plan, best)) best = std::move(plan);
    }
  }
  return best;
}

}  // namespace millrace::cli
