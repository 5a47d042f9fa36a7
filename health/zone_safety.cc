#include "health/zone_safety.h"

#include <fmt/format.h>

#include <algorithm>

#include "health/rack_loss.h"

namespace millrace::health {

namespace {

RackLoss rack_loss_of(const ClusterSnapshot& cluster) {
  std::map<NodeId, std::string> racks;
  for (const auto& broker : cluster.brokers) {
    if (!broker.rack.empty()) racks.emplace(broker.id, broker.rack);
  }
  std::vector<NodeId> voters;
  voters.reserve(cluster.quorum.voters.size());
  for (const auto& voter : cluster.quorum.voters) voters.push_back(voter.node);
  return {std::move(racks), voters, unavailable_voters(cluster)};
}

std::string describe_rack(const RackLoss::Rack& rack, bool has_quorum_leader) {
  if (rack.partitions > 0) {
    return fmt::format("cannot be lost now: {} partition{} would have too few replicas in sync",
                       rack.partitions, rack.partitions == 1 ? "" : "s");
  }
  if (!has_quorum_leader) return "cannot be lost now: the quorum has no leader already";
  return rack.decides ? "cannot be lost now: the quorum would have no majority" : "can be lost now";
}

}  // namespace

std::vector<NodeId> unavailable_voters(const ClusterSnapshot& cluster) {
  std::vector<NodeId> unavailable;
  for (const auto& voter : cluster.quorum.voters) {
    if (voter.role == "leader") continue;
    const bool is_fenced = std::ranges::any_of(cluster.brokers, [&](const BrokerState& broker) {
      return broker.id == voter.node && broker.is_fenced;
    });
    if (is_fenced || (cluster.quorum.has_fetch_times && !is_active_voter(voter)))
      unavailable.push_back(voter.node);
  }
  return unavailable;
}

ZoneSafety zone_safety(const ClusterSnapshot& cluster, SingleReplicas single_replicas) {
  ZoneSafety safety;
  RackLoss loss = rack_loss_of(cluster);
  for (const auto& topic : cluster.topics) {
    for (const auto& partition : topic.partitions) {
      if (single_replicas == SingleReplicas::kIgnore && partition.replication_factor <= 1) {
        ++safety.topics[topic.name].one_replica;
      } else if (!loss.add_partition(partition.isr, static_cast<std::size_t>(partition.min_isr))) {
        ++safety.topics[topic.name].too_few_in_sync;
      }
    }
  }
  const bool has_leader = cluster.quorum.leader != kNoNode;
  for (const auto& [name, rack] : loss.racks())
    safety.racks.push_back(
        {name, has_leader && rack.is_safe_to_lose(), describe_rack(rack, has_leader)});
  return safety;
}

}  // namespace millrace::health
