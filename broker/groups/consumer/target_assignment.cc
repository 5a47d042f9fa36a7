#include "broker/groups/consumer/target_assignment.h"

#include <algorithm>
#include <map>
#include <string_view>
#include <utility>

#include "broker/groups/consumer/assignors.h"
#include "broker/groups/group_config.h"
#include "controller/metadata/item_hash.h"

namespace millrace::broker {

namespace {

/// Static members by instance id, then the others by member id: a restart keeps the order.
std::vector<const ConsumerMember*> in_assignor_order(const ConsumerGroup& group) {
  std::vector<const ConsumerMember*> members;
  members.reserve(group.members().size());
  for (const auto& [id, member] : group.members()) members.push_back(&member);
  std::ranges::sort(members, {}, [](const ConsumerMember* member) {
    const auto& instance_id = member->profile.instance_id;
    return std::pair(!instance_id, std::string_view(instance_id ? *instance_id : member->id));
  });
  return members;
}

AssignorInput assignor_input(const ConsumerGroup& group,
                             const std::vector<const ConsumerMember*>& members,
                             const controller::MetadataImage& image) {
  AssignorInput input;
  std::map<Subscription, std::size_t> indexes;
  for (const ConsumerMember* member : members) {
    const auto [index, is_new] = indexes.try_emplace(member->profile.subscription, indexes.size());
    input.members.push_back({index->second, &member->target});
    if (!is_new) continue;
    auto& topics = input.subscriptions.emplace_back();
    for (const std::string& name : group.topics_of(member->profile.subscription)) {
      const controller::Topic* const topic = image.topic(std::string_view(name));
      if (topic == nullptr) continue;
      topics.push_back(topic->id);
      input.partition_counts[topic->id] = static_cast<std::int32_t>(topic->partitions.size());
    }
  }
  return input;
}

}  // namespace

const std::string& chosen_assignor(const ConsumerGroup& group,
                                   const std::vector<std::string>& offered) {
  return *std::ranges::max_element(offered, {}, [&](const std::string& name) {
    return std::ranges::count_if(
        group.members(), [&](const auto& each) { return each.second.profile.assignor == name; });
  });
}

std::int64_t subscribed_topics_hash(const ConsumerGroup& group,
                                    const controller::MetadataImage& image) {
  std::uint64_t hash = 0;
  for (const std::string& name : group.subscribed_topics()) {
    if (const controller::Topic* const topic = image.topic(std::string_view(name)))
      hash += controller::hash_of_topic_size(topic->id, topic->partitions.size());
  }
  return static_cast<std::int64_t>(hash);
}

void assign_targets(ConsumerGroup& group, const std::string& assignor,
                    const controller::MetadataImage& image, TimestampMs now) {
  const auto members = in_assignor_order(group);
  const AssignorInput input = assignor_input(group, members, image);
  TargetAssignment targets =
      assignor == kRangeAssignor ? assign_range(input) : assign_uniform(input);
  for (std::size_t i = 0; i < members.size(); ++i)
    group.set_target(members[i]->id, std::move(targets[i]));
  const GroupEpoch epoch = group.epochs().group;
  group.set_epochs({epoch, epoch, subscribed_topics_hash(group, image), now});
}

}  // namespace millrace::broker
