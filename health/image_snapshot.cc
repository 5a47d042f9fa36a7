#include "health/image_snapshot.h"

#include <algorithm>
#include <bit>

#include "controller/metadata/broker_flags.h"
#include "controller/metadata/image.h"

namespace millrace::health {

TopicState topic_state_of(const controller::Topic& topic) {
  TopicState state{.name = topic.name, .id = topic.id};
  state.partitions.reserve(topic.partitions.size());
  for (const auto& partition : topic.partitions) {
    const int moving = std::max(std::popcount(partition.adding), std::popcount(partition.removing));
    state.partitions.push_back(
        {.index = PartitionIndex(static_cast<int>(state.partitions.size())),
         .leader = partition.leader,
         .replicas = {partition.replicas.begin(), partition.replicas.end()},
         .isr = {partition.isr.begin(), partition.isr.end()},
         .min_isr = partition.min_isr,
         .replication_factor = static_cast<int>(partition.replicas.size()) - moving});
    state.min_insync_replicas = std::max(state.min_insync_replicas.value_or(1), partition.min_isr);
  }
  return state;
}

std::vector<BrokerState> brokers_of_image(const controller::MetadataImage& image) {
  std::vector<BrokerState> brokers;
  for (const auto& [id, broker] : image.brokers())
    brokers.push_back({id, broker.rack, broker.fenced, controller::is_demoted(image, id),
                       controller::is_cordoned(image, id)});
  return brokers;
}

ClusterSnapshot snapshot_of_image(const controller::MetadataImage& image,
                                  const std::vector<NodeId>& voters, NodeId quorum_leader) {
  ClusterSnapshot cluster;
  cluster.brokers = brokers_of_image(image);
  cluster.quorum.leader = quorum_leader;
  cluster.quorum.has_fetch_times = false;
  for (const NodeId voter : voters)
    cluster.quorum.voters.push_back({.node = voter, .role = "voter"});
  for (const auto* topic : image.topics()) cluster.topics.push_back(topic_state_of(*topic));
  return cluster;
}

}  // namespace millrace::health
