#include "cli/placement/load_report.h"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <iterator>

#include "base/duration_text.h"
#include "cli/text/quantity.h"

namespace millrace::cli {
namespace {

std::string size_text(double bytes) {
  return bytes_text(std::llround(bytes));
}

std::string change_text(const std::string& before, const std::string& after) {
  return before == after ? before : before + " -> " + after;
}

/// A new replica is copied from the partition's current leader.
std::string describe_copies(const ClusterLoad& load, const std::vector<WeightedPartition>& after,
                            double dollars_per_gb) {
  std::size_t replicas = 0;
  double bytes = 0;
  double between_zones = 0;
  for (std::size_t i = 0; i < after.size(); ++i) {
    const WeightedPartition& before = load.partitions[i];
    for (const NodeId id : after[i].placed.replicas) {
      if (std::ranges::count(before.placed.replicas, id) > 0) continue;
      ++replicas;
      bytes += before.load.bytes;
      const LoadHost* const from = load.host(before.leader);
      const LoadHost* const to = load.host(id);
      if (from != nullptr && to != nullptr && from->host.rack != to->host.rack)
        between_zones += before.load.bytes;
    }
  }
  if (replicas == 0) return "no record is copied";
  return fmt::format("{} replica{} with {} to copy; {} of that between zones, for about ${:.2f}",
                     replicas, replicas == 1 ? "" : "s", size_text(bytes), size_text(between_zones),
                     between_zones / 1e9 * dollars_per_gb);
}

}  // namespace

std::vector<std::string> describe_load_change(const ClusterLoad& load,
                                              const std::vector<WeightedPartition>& after,
                                              double dollars_per_gb) {
  const auto loads_after = controller::loads_of_nodes(load.hosts, after);
  std::vector<std::string> lines{
      fmt::format("load before and after, measured for at least {}:",
                  age_text(std::min<std::chrono::milliseconds>(load.measured_time, kLoadWindow)))};
  for (const auto& [id, before] : controller::loads_of_nodes(load.hosts, load.partitions)) {
    const controller::Load& then = loads_after.at(id);
    lines.push_back(fmt::format("  node {}: sends {}, appends {}, holds {}", to_string(id),
                                change_text(rate_text(before.sent), rate_text(then.sent)),
                                change_text(rate_text(before.appended), rate_text(then.appended)),
                                change_text(size_text(before.bytes), size_text(then.bytes))));
  }
  std::size_t elections = 0;
  for (std::size_t i = 0; i < after.size(); ++i)
    elections += after[i].leader != load.partitions[i].leader ? 1 : 0;
  lines.push_back(fmt::format("{} leader{}; {}", elections,
                              elections == 1 ? " changes" : "s change",
                              describe_copies(load, after, dollars_per_gb)));
  std::ranges::move(describe_overgrown_volumes(load, after), std::back_inserter(lines));
  return lines;
}

BusiestNode busiest_node(const ClusterLoad& load,
                         const std::vector<WeightedPartition>& partitions) {
  const auto loads = controller::loads_of_nodes(load.hosts, partitions);
  const double mean = controller::mean_sent(load.hosts, loads);
  BusiestNode busiest;
  for (const auto& [id, each] : loads) {
    if (mean > 0 && each.sent >= load.quiet_bytes_per_second &&
        each.sent / mean - 1 > busiest.excess)
      busiest = {id, each.sent / mean - 1};
  }
  return busiest;
}

std::vector<std::string> describe_remaining_load(const ClusterLoad& load,
                                                 const std::vector<WeightedPartition>& after,
                                                 double tolerance) {
  const BusiestNode busiest = busiest_node(load, after);
  if (busiest.excess <= tolerance) return {};
  std::vector<std::string> lines{fmt::format(
      "node {} still sends {:.0f} % more than the mean, and no change of leaders is worth making",
      to_string(busiest.id), 100 * busiest.excess)};
  if (const double hidden = load.host(busiest.id)->of_others.sent; hidden > 0)
    lines.push_back(fmt::format(
        "{} of that belong to topics that this user may not describe, which the plan cannot move",
        rate_text(hidden)));
  const double mean =
      controller::mean_sent(load.hosts, controller::loads_of_nodes(load.hosts, after));
  for (const WeightedPartition& each : after) {
    if (each.load.sent <= mean * (1 + tolerance)) continue;
    lines.push_back(
        fmt::format("partition {} of {} alone takes {}, and a node's share is {}: the topic needs "
                    "more partitions or better keys",
                    each.placed.partition.value(), each.placed.topic, rate_text(each.load.sent),
                    rate_text(mean)));
  }
  return lines;
}

std::vector<std::string> describe_overgrown_volumes(
    const ClusterLoad& load, const std::vector<WeightedPartition>& partitions) {
  std::vector<std::string> lines;
  for (const auto& [id, sum] : controller::loads_of_nodes(load.hosts, partitions)) {
    const double volume = load.host(id)->volume_bytes;
    if (volume <= 0 || sum.planned_bytes <= volume) continue;
    lines.push_back(
        fmt::format("warning: at these rates, retention lets the logs of node {} grow to {}, and "
                    "its volume has {}; see millrace capacity plan --from-cluster",
                    to_string(id), size_text(sum.planned_bytes), size_text(volume)));
  }
  return lines;
}

}  // namespace millrace::cli
