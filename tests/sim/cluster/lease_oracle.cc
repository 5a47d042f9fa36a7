#include "tests/sim/cluster/lease_oracle.h"

#include <fmt/format.h>

#include <set>

#include "node/lease/lease_keeper.h"

namespace millrace::sim {

void LeaseOracle::on_published(NodeId node, const controller::MetadataImage& image,
                               MonotonicTime now) {
  for (const auto* topic : image.topics()) {
    for (std::size_t i = 0; i < topic->partitions.size(); ++i) {
      const controller::Partition& state = topic->partitions[i];
      const TopicPartitionId id{topic->id, PartitionIndex(static_cast<std::int32_t>(i))};
      if (state.leader == node) epochs_[id].try_emplace(state.leader_epoch, Epoch{node, now});
    }
  }
}

void LeaseOracle::on_acked(const TopicPartitionId& id, NodeId leader, BatchNumber number,
                           MonotonicTime sent_at) {
  acked_.push_back({id, number, sent_at});
  const auto& epochs = epochs_[id];
  for (auto later = epochs.rbegin(); later != epochs.rend() && later->second.leader != leader;
       ++later) {
    const Duration overlap = sent_at - later->second.began;
    if (overlap <= node::kLeaseTime) continue;
    oracle_.violate(fmt::format(
        "Z1: node {} acknowledges a batch that was sent {} ms after node {} began to lead",
        leader.value(), overlap / std::chrono::milliseconds(1), later->second.leader.value()));
  }
}

void LeaseOracle::check_losses(const TopicPartitionId& id,
                               const std::map<Offset, BatchNumber>& read) const {
  std::set<BatchNumber> stored;
  for (const auto& [offset, number] : read) stored.insert(number);
  std::map<MonotonicTime, MonotonicTime> first_lost;  // by fault
  for (const Acked& each : acked_) {
    if (each.id != id || stored.contains(each.number)) continue;
    // A cut also loses what was still on its way to the followers.
    constexpr std::chrono::milliseconds kReplicationTime{100};
    auto fault = faults_.upper_bound(each.sent_at + kReplicationTime);
    if (fault == faults_.begin()) continue;
    --fault;
    const Duration loss =
        each.sent_at - first_lost.try_emplace(fault->first, each.sent_at).first->second;
    if (loss < fault->second) continue;
    oracle_.violate(fmt::format("Z2: fault {} has lost the records with acks=1 of at least {} ms",
                                std::distance(faults_.begin(), fault) + 1,
                                loss / std::chrono::milliseconds(1)));
  }
}

}  // namespace millrace::sim
