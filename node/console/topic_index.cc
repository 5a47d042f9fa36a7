#include "node/console/topic_index.h"

#include <algorithm>
#include <bit>

#include "controller/metadata/reassignment.h"
#include "node/console/topic_changes.h"

namespace millrace::node {
namespace {

TopicIndex::Entry entry_of(const controller::Topic& topic) {
  TopicIndex::Entry entry{&topic, topic.id, topic.name};
  for (const controller::Partition& partition : topic.partitions) {
    const auto replicas = std::ssize(partition.replicas);
    if (&partition == &topic.partitions.front())
      entry.replication_factor = replicas - std::popcount(partition.removing);
    if (partition.leader == kNoNode) {
      ++entry.offline;
    } else if (std::cmp_less(partition.isr.size(), replicas - std::popcount(partition.adding))) {
      ++entry.under_replicated;
    }
    entry.is_reassigning = entry.is_reassigning || controller::is_reassigning(partition);
  }
  return entry;
}

std::vector<TopicIndex::PartitionOfTopic> reassigning_in(
    const std::vector<TopicIndex::Entry>& topics) {
  std::vector<TopicIndex::PartitionOfTopic> found;
  for (const TopicIndex::Entry& entry : topics) {
    if (!entry.is_reassigning) continue;
    for (std::size_t index = 0; index < entry.topic->partitions.size(); ++index) {
      if (controller::is_reassigning(entry.topic->partitions[index]))
        found.emplace_back(entry.topic, PartitionIndex(static_cast<std::int32_t>(index)));
    }
  }
  return found;
}

}  // namespace

void TopicIndex::update(controller::ImagePtr image) {
  if (image == image_) return;
  const controller::ImagePtr previous = std::exchange(image_, std::move(image));
  const std::vector<controller::TopicChange> changes = image_->topics_changed_since(*previous);
  for (const auto& [before, after] : changes) {
    if (before != nullptr) count_replicas(*before, -1);
    if (after != nullptr) count_replicas(*after, 1);
  }
  if (apply_topic_changes(changes, entry_of, topics_)) {
    by_id_.clear();
    for (const Entry& entry : topics_) by_id_.emplace_back(entry.id, by_id_.size());
    std::ranges::sort(by_id_);
    usages_.clear();
  }
  reassigning_ = reassigning_in(topics_);
}

void TopicIndex::count_replicas(const controller::Topic& topic, std::int64_t sign) {
  for (const controller::Partition& partition : topic.partitions) {
    for (const NodeId node : partition.replicas) nodes_[node].replicas += sign;
    if (partition.leader != kNoNode) nodes_[partition.leader].leaders += sign;
  }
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
