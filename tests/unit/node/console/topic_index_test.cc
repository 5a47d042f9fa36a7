#include "node/console/topic_index.h"

#include <fmt/format.h>

#include "tests/support/catch.h"
#include "tests/unit/controller/ops/three_brokers.h"

namespace millrace::node {
namespace {

/// Creates or deletes a topic, or changes its partition.
controller::MetadataTransaction random_topic_change(Random& random,
                                                    const controller::MetadataImage& image) {
  const std::string name = fmt::format("topic-{}", random.below(12));
  const controller::Topic* const topic = image.topic(name);
  if (topic != nullptr && random.chance(1, 3)) return {controller::RemoveTopicRecord{topic->id}};
  const TopicId id = topic != nullptr ? topic->id : TopicId(Uuid::random(random));
  controller::Partition state = *image.partition(controller::partition(0));
  state.isr.resize(1 + random.below(3));
  state.leader = random.chance(1, 4) ? kNoNode : state.isr.back();
  state.removing = random.chance(1, 4) ? 1 : 0;
  const controller::PartitionRecord partition{{id, PartitionIndex(0)}, state};
  if (topic != nullptr) return {partition};
  return {controller::TopicRecord{id, name}, partition};
}

/// Returns all that the index knows, with a report in which each topic has its own size.
std::string describe_index(TopicIndex& index, const CollectedReports& reports) {
  std::string text;
  for (std::size_t row = 0; row < index.topics().size(); ++row) {
    const TopicIndex::Entry& entry = index.topics()[row];
    text += fmt::format("{} {} {} {} {} {}\n", entry.name, fmt::ptr(entry.topic),
                        entry.replication_factor, entry.offline, entry.under_replicated,
                        index.usages(reports)[row].disk_bytes);
  }
  for (const auto& [topic, partition] : index.reassigning()) text += topic->name + "\n";
  for (const NodeId node : controller::nodes({1, 2, 3}))
    text += fmt::format("{} {}\n", index.counts_of(node).leaders, index.counts_of(node).replicas);
  return text;
}

TEST_CASE("topic index: an index that follows the images equals a new one") {
  Random random(1);
  controller::ImagePtr image = controller::ThreeBrokers::image(1);
  TopicIndex followed;
  for (int round = 0; round < 200; ++round) {
    NodeReport report;
    for (const controller::Topic* topic : image->topics())
      report.topics.push_back({topic->id, 1 + report.topics.size()});
    std::ranges::sort(report.topics, {}, &TopicUsage::id);
    const CollectedReports reports{{NodeId(1), {std::make_shared<const NodeReport>(report)}}};
    followed.usages(reports);
    for (auto count = random.below(8); count > 0; --count)
      image = controller::apply_records(*image, random_topic_change(random, *image)).value();
    followed.update(image);
    TopicIndex fresh;
    fresh.update(image);
    REQUIRE(fresh.topics().size() == image->topic_count());
    REQUIRE(describe_index(followed, reports) == describe_index(fresh, reports));
  }
}

}  // namespace
}  // namespace millrace::node
