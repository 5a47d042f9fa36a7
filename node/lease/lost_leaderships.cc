#include "node/lease/lost_leaderships.h"

#include <algorithm>

namespace millrace::node {

void LostLeaderships::on_change(const controller::MetadataImage& before,
                                const controller::MetadataImage& after) {
  for (const auto& [old_topic, topic] : after.topics_changed_since(before)) {
    for (std::size_t i = 0; topic != nullptr && i < topic->partitions.size(); ++i) {
      const controller::Partition& now = topic->partitions[i];
      const bool is_new = old_topic == nullptr || i >= old_topic->partitions.size();
      const LeaderEpoch old_epoch = is_new ? kNoLeaderEpoch : old_topic->partitions[i].leader_epoch;
      if (now.leader_epoch.value() - 1 > old_epoch.value()) {
        of_unknown_broker_ = after.end_offset();
      } else if (!is_new && old_topic->partitions[i].leader != now.leader) {
        of_broker_[old_topic->partitions[i].leader] = after.end_offset();
      }
    }
  }
  std::erase_if(of_broker_, [&](const auto& each) { return after.broker(each.first) == nullptr; });
}

Offset LostLeaderships::known_from(NodeId broker) const {
  const auto found = of_broker_.find(broker);
  return std::max(of_unknown_broker_, found == of_broker_.end() ? Offset(0) : found->second);
}

}  // namespace millrace::node
