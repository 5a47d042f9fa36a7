#include "broker/groups/group_progress.h"

#include "base/settings/settings.h"

namespace millrace::broker {
namespace {

constexpr std::string_view kRetentionGroups = "millrace.retention.groups";

}  // namespace

std::set<std::string> retention_groups(const controller::MetadataImage& image) {
  std::set<std::string> groups;
  for (const controller::Topic* topic : image.topics()) {
    if (!topic->configs.contains(kRetentionGroups)) continue;
    for (std::string& group : Settings().topic_list(topic->configs, kRetentionGroups))
      groups.insert(std::move(group));
  }
  return groups;
}

std::vector<AddressedProgress> group_progress_reports(const controller::MetadataImage& image,
                                                      const FindCommitted& committed) {
  std::vector<AddressedProgress> progress;
  for (const controller::Topic* topic : image.topics()) {
    if (topic->configs.find(kRetentionGroups) == topic->configs.end()) continue;
    for (const std::string& group : Settings().topic_list(topic->configs, kRetentionGroups)) {
      for (std::size_t i = 0; i < topic->partitions.size(); ++i) {
        const auto& state = topic->partitions[i];
        const PartitionIndex partition(static_cast<std::int32_t>(i));
        const auto offset = committed(group, topic->name, partition);
        if (!offset || state.leader == kNoNode) continue;
        progress.push_back(
            {state.leader,
             {{topic->id, partition}, state.leader_epoch, SessionNumber(0), group, *offset}});
      }
    }
  }
  return progress;
}

}  // namespace millrace::broker
