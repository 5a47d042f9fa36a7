#include "broker/groups/share/share_assignor.h"

#include <algorithm>

#include "base/crc32c.h"

namespace millrace::broker {

namespace {

/// Adds the seats of the subscriber at `place`, in the order of member ids.
void add_seats(const controller::Topic& topic, std::size_t place, std::size_t subscribers,
               ShareAssignment& into) {
  // The first subscribers may get one seat more, so each topic begins with another one.
  place = (place + crc32c(topic.id.uuid().bytes())) % subscribers;
  const std::size_t partitions = topic.partitions.size();
  if (partitions == 0) return;
  const std::size_t seats = (subscribers + partitions - 1) / partitions;
  for (std::size_t seat = place; seat < partitions * seats; seat += subscribers)
    into[topic.id].emplace_back(static_cast<std::int32_t>(seat / seats));
}

}  // namespace

ShareAssignment assign_share_member(const ShareGroup& group, const std::string& member_id,
                                    const controller::MetadataImage& image) {
  ShareAssignment assignment;
  for (const std::string& name : group.members.at(member_id).profile.topics) {
    const controller::Topic* const topic = image.topic(std::string_view(name));
    if (topic == nullptr) continue;
    std::size_t subscribers = 0;
    std::size_t place = 0;
    for (const auto& [id, member] : group.members) {
      if (id == member_id) place = subscribers;
      subscribers += std::ranges::binary_search(member.profile.topics, name) ? 1 : 0;
    }
    add_seats(*topic, place, subscribers, assignment);
  }
  return assignment;
}

std::map<std::string, ShareAssignment> assign_share_group(const ShareGroup& group,
                                                          const controller::MetadataImage& image) {
  std::map<std::string, ShareAssignment> assignments;
  std::map<std::string_view, std::vector<ShareAssignment*>> by_topic;
  for (const auto& [id, member] : group.members) {
    ShareAssignment& assignment = assignments[id];
    for (const std::string& name : member.profile.topics) by_topic[name].push_back(&assignment);
  }
  for (const auto& [name, subscribers] : by_topic) {
    const controller::Topic* const topic = image.topic(name);
    for (std::size_t place = 0; topic != nullptr && place < subscribers.size(); ++place)
      add_seats(*topic, place, subscribers.size(), *subscribers[place]);
  }
  return assignments;
}

}  // namespace millrace::broker
