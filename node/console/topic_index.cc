#include "node/console/topic_index.h"

#include <algorithm>
#include <bit>

#include "controller/metadata/reassignment.h"

namespace millrace::node {

TopicIndex::TopicIndex(controller::ImagePtr image) : image_(std::move(image)) {
  for (const controller::Topic* topic : image_->topics()) {
    by_id_.emplace_back(topic->id, topics_.size());
    Entry& entry = topics_.emplace_back(Entry{topic, topic->name});
    for (std::size_t index = 0; index < topic->partitions.size(); ++index) {
      const controller::Partition& partition = topic->partitions[index];
      const auto replicas = static_cast<std::int64_t>(partition.replicas.size());
      if (index == 0) entry.replication_factor = replicas - std::popcount(partition.removing);
      for (const NodeId node : partition.replicas) ++nodes_[node].replicas;
      if (partition.leader == kNoNode) {
        ++entry.offline;
      } else {
        ++nodes_[partition.leader].leaders;
        if (std::cmp_less(partition.isr.size(), replicas - std::popcount(partition.adding)))
          ++entry.under_replicated;
      }
      if (controller::is_reassigning(partition))
        reassigning_.emplace_back(topic, PartitionIndex(static_cast<std::int32_t>(index)));
    }
  }
  std::ranges::sort(by_id_);
}

bool TopicIndex::is_valid_for(const controller::ImagePtr& image) const {
  return image == image_ || image->topics_changed_since(*image_).empty();
}

TopicIndex::NodeCounts TopicIndex::counts_of(NodeId node) const {
  const auto found = nodes_.find(node);
  return found == nodes_.end() ? NodeCounts() : found->second;
}

const std::vector<TopicUsage>& TopicIndex::usages(const CollectedReports& reports) {
  std::vector<ReportPtr> current;
  for (const auto& [node, collected] : reports) {
    if (collected.report) current.push_back(collected.report);
  }
  if (current == summed_reports_ && usages_.size() == topics_.size()) return usages_;
  summed_reports_ = std::move(current);
  usages_.assign(topics_.size(), {});
  for (const ReportPtr& report : summed_reports_) add_usages(report->topics);
  return usages_;
}

void TopicIndex::add_usages(const std::vector<TopicUsage>& reported) {
  auto known = by_id_.begin();
  for (const TopicUsage& usage : reported) {
    while (known != by_id_.end() && known->first < usage.id) ++known;
    if (known != by_id_.end() && known->first == usage.id) usages_[known->second].add(usage);
  }
}

}  // namespace millrace::node
