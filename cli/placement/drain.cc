#include "cli/placement/drain.h"

#include <fmt/format.h>

#include <algorithm>

namespace millrace::cli {
namespace {

constexpr std::size_t kPartitionsNamedMax = 5;  // in a sentence

bool is_among(const std::vector<NodeId>& nodes, NodeId id) {
  return std::find(nodes.begin(), nodes.end(), id) != nodes.end();
}

/// Whether the partition has no leader and all its in-sync replicas are on `nodes`.
bool is_unavailable_on(const ClusterPlacement& placement, const PlacedPartition& partition,
                       const std::vector<NodeId>& nodes) {
  for (const auto& topic : placement.metadata.topics) {
    if (topic.name != partition.topic) continue;
    for (const auto& each : topic.partitions) {
      if (each.partition_index != partition.partition || each.leader_id != kNoNode) continue;
      return std::all_of(each.isr_nodes.begin(), each.isr_nodes.end(),
                         [&](NodeId id) { return is_among(nodes, id); });
    }
  }
  return false;
}

std::string named(const std::vector<PlacedPartition>& partitions) {
  std::string text;
  for (std::size_t i = 0; i < std::min(partitions.size(), kPartitionsNamedMax); ++i) {
    text += fmt::format("{}{}-{}", i == 0 ? "" : ", ", partitions[i].topic,
                        partitions[i].partition.value());
  }
  const auto more = partitions.size() - std::min(partitions.size(), kPartitionsNamedMax);
  return more == 0 ? text : fmt::format("{} and {} more", text, more);
}

std::size_t rack_count(const ClusterPlacement& placement, const PlacedPartition& partition) {
  std::set<std::string> racks;
  for (const auto& host : placement.hosts) {
    if (is_among(partition.replicas, host.id)) racks.insert(host.rack);
  }
  return racks.size();
}

void warn_of_fewer_racks(const ClusterPlacement& placement, std::vector<PlacedPartition> moves,
                         Outcome& outcome) {
  std::erase_if(moves, [&](const PlacedPartition& move) {
    return rack_count(placement, move) >=
           rack_count(placement, *placement.find(move.topic, move.partition));
  });
  if (moves.empty()) return;
  outcome.notes.push_back(
      fmt::format("the drain leaves {} in fewer racks, so that the loss of a rack may stop writes; "
                  "to move only leadership, use millrace node demote",
                  named(moves)));
}

}  // namespace

DrainPlan plan_drain(const ClusterPlacement& placement, const std::vector<NodeId>& nodes) {
  DrainPlan drain;
  auto hosts = placement.hosts;
  for (auto& host : hosts)
    host.accepts_replicas = host.accepts_replicas && !is_among(nodes, host.id);
  auto partitions = placement.partitions;
  std::erase_if(partitions, [&](const auto& each) {
    const bool is_lost = std::any_of(each.replicas.begin(), each.replicas.end(),
                                     [&](NodeId id) { return is_among(nodes, id); }) &&
                         is_unavailable_on(placement, each, nodes);
    if (is_lost) drain.unavailable.push_back(each);
    return is_lost;
  });
  controller::ReplicaPlan plan(hosts, std::move(partitions));
  for (const auto id : nodes) {
    for (auto& each : plan.drain(id)) {
      std::erase_if(drain.stuck, [&](const auto& other) {
        return other.topic == each.topic && other.partition == each.partition;
      });
      drain.stuck.push_back(std::move(each));
    }
  }
  drain.moves = plan.moves();
  for (const auto& each : drain.stuck) {
    auto replicas = with_first(each.replicas, [&](NodeId id) { return !is_among(nodes, id); });
    if (replicas == each.replicas) continue;
    std::erase_if(drain.moves, [&](const auto& move) {
      return move.topic == each.topic && move.partition == each.partition;
    });
    drain.moves.push_back({each.topic, each.partition, std::move(replicas)});
  }
  return drain;
}

Outcome drain(Context& context, Client& client, const std::vector<NodeId>& nodes,
              const ReassignOptions& how) {
  const auto placement = read_placement(client);
  if (!placement) return Outcome::failed(placement.error());
  for (const auto id : nodes) {
    if (!placement->has_node(id)) return Outcome::failed(no_such_node(id));
  }
  const auto plan = plan_drain(*placement, nodes);
  ReassignOptions all = how;
  std::copy_if(placement->moving.begin(), placement->moving.end(), std::back_inserter(all.awaited),
               [&](const MovingPartition& moving) {
                 return std::any_of(moving.removing.begin(), moving.removing.end(),
                                    [&](NodeId id) { return is_among(nodes, id); });
               });
  auto outcome = run_reassignments(context, client, *placement, plan.moves, all);
  warn_of_fewer_racks(*placement, plan.moves, outcome);
  if (!plan.stuck.empty()) {
    outcome.errors.push_back(
        {ExitCode::kFailed, "NO_OTHER_NODE", "",
         fmt::format("there is no other node for {} partition{}: {}", plan.stuck.size(),
                     plan.stuck.size() == 1 ? "" : "s", named(plan.stuck)),
         "start or uncordon more nodes, or ask for fewer replicas with millrace topic alter "
         "--replication-factor"});
  }
  if (!plan.unavailable.empty()) {
    outcome.errors.push_back(
        {ExitCode::kFailed, "ONLY_COPY", "",
         fmt::format("no other node has {} partition{}: {}", plan.unavailable.size(),
                     plan.unavailable.size() == 1 ? "" : "s", named(plan.unavailable)),
         "start the node; if its disk is lost, move them to another with millrace partition move, "
         "and elect that one with millrace partition elect --unclean"});
  }
  if (outcome.items.empty() && outcome.errors.empty())
    outcome.notes.emplace_back("no replica has to move");
  return outcome;
}

}  // namespace millrace::cli
