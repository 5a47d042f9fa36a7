#include "broker/groups/consumer/conversion.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "base/utf8.h"
#include "broker/groups/consumer/consumer_rebalance.h"

namespace millrace::broker {

namespace {

/// With these assignors, librdkafka copies a member's earlier partitions into the user data of its
/// assignment. That data can be dropped safely.
bool is_sticky_assignor(const std::string& protocol) {
  return protocol == "sticky" || protocol == "cooperative-sticky";
}

Status add_classic_member(ConsumerGroup& group, const GroupMember& member,
                          const std::string& protocol, const GroupConfig& config,
                          const controller::MetadataImage& image) {
  auto profile = profile_of(member);
  const auto assignment = kafka::decode_assignment(member.assignment);
  if (!profile || !assignment)
    return fail(ErrorCode::kInvalidRequest,
                "a member's subscription or assignment is not in the format of Kafka consumers");
  if (assignment->has_user_data && !is_sticky_assignor(protocol))
    return fail(ErrorCode::kInvalidRequest,
                "the group's assignor sends data of its own (user data) to the members");
  if (const auto refusal = check_limits(group, config, member.id, *profile))
    return fail(ErrorCode::kInvalidRequest, refusal->message);
  const MemberEpoch epoch = group.epochs().group;
  PartitionSet partitions = partitions_by_id(assignment->topics, image);
  MemberAssignment current{epoch, epoch, MemberAssignment::State::kStable, {}, {}};
  for (const TopicPartitionId& id : partitions) current.assigned.emplace(id, epoch);
  // In a cooperative rebalance the member may still own partitions that are no longer assigned.
  const auto subscription = kafka::decode_subscription(member.protocols.front().second);
  for (const TopicPartitionId& id : partitions_by_id(subscription->owned, image)) {
    if (!current.assigned.contains(id)) current.revoking.emplace(id, epoch);
  }
  if (!current.revoking.empty()) current.state = MemberAssignment::State::kUnrevoked;
  group.set_profile(member.id, std::move(*profile));
  group.set_target(member.id, std::move(partitions));
  group.set_assignment(member.id, std::move(current));
  return {};
}

}  // namespace

PartitionSet partitions_by_id(const std::vector<kafka::PartitionsOfTopic>& topics,
                              const controller::MetadataImage& image) {
  PartitionSet partitions;
  for (const auto& [name, indexes] : topics) {
    const controller::Topic* const topic = image.topic(std::string_view(name));
    if (topic == nullptr) continue;
    for (const PartitionIndex index : indexes) {
      if (image.partition({topic->id, index}) != nullptr) partitions.push_back({topic->id, index});
    }
  }
  return sorted_set(std::move(partitions));
}

std::vector<kafka::PartitionsOfTopic> partitions_by_name(const PartitionSet& partitions,
                                                         const controller::MetadataImage& image) {
  std::vector<kafka::PartitionsOfTopic> topics;
  for (const TopicPartitionId& id : partitions) {
    const controller::Topic* const topic = image.topic(id.topic_id);
    if (topic == nullptr) continue;
    if (topics.empty() || topics.back().topic != topic->name) topics.push_back({topic->name, {}});
    topics.back().partitions.push_back(id.partition);
  }
  return topics;
}

std::optional<MemberProfile> profile_of(const GroupMember& member) {
  auto subscription = kafka::decode_subscription(member.protocols.front().second);
  if (!subscription ||
      !std::ranges::all_of(subscription->topics, [](const auto& name) { return is_utf8(name); }) ||
      !is_utf8(subscription->rack.value_or("")))
    return std::nullopt;
  return MemberProfile{member.instance_id,
                       std::move(subscription->rack),
                       member.client.id,
                       member.client.host,
                       {sorted_set(std::move(subscription->topics)), ""},
                       whole_ms(member.rebalance_timeout),
                       std::nullopt,
                       ClassicProfile{whole_ms(member.session_timeout), member.protocols}};
}

SharedBytes classic_assignment(const ConsumerMember& member,
                               const controller::MetadataImage& image) {
  const auto& classic = member.profile.classic;
  const auto subscription =
      classic ? kafka::decode_subscription(classic->protocols.front().second) : std::nullopt;
  return kafka::encode_assignment(
      partitions_by_name(partitions_in(member.assignment.assigned), image),
      subscription ? subscription->version : std::int16_t{0});
}

Result<std::unique_ptr<ConsumerGroup>> to_consumer_group(const Group& classic,
                                                         const GroupConfig& config,
                                                         const controller::MetadataImage& image) {
  if (!classic.members.empty() && !config.may_upgrade)
    return fail(ErrorCode::kInvalidRequest, "group.consumer.migration.policy does not allow it");
  if (!classic.members.empty() && !classic.has_consumers())
    return fail(ErrorCode::kInvalidRequest, "its members are not consumers");
  auto group = std::make_unique<ConsumerGroup>(classic.id, StoredConsumerGroup());
  const GroupEpoch epoch(classic.generation);
  group->set_epochs({epoch, epoch, 0, classic.changed_at});
  for (const auto& [member_id, member] : classic.members)
    RETURN_IF_ERROR(add_classic_member(*group, member, classic.protocol, config, image));
  // A member that revokes partitions has to be below the target epoch, or no new epoch would be
  // left to fence its late commits for them.
  const auto is_revoking = [](const auto& each) {
    return !each.second.assignment.revoking.empty();
  };
  if (std::ranges::any_of(group->members(), is_revoking))
    group->set_epochs({epoch + 1, epoch + 1, 0, classic.changed_at});
  group->mark_all_changed();
  return group;
}

void copy_as_classic(const ConsumerGroup& group, const controller::MetadataImage& image,
                     MonotonicTime now, Group& classic) {
  using std::chrono::milliseconds;
  classic.protocol_type = kConsumerProtocolType;
  classic.generation = group.epochs().group.value();
  classic.changed_at = group.epochs().target_at;
  for (const auto& [member_id, from] : group.members()) {
    GroupMember& member = classic.members[member_id];
    member.id = member_id;
    member.instance_id = from.profile.instance_id;
    member.client = {from.profile.client_id, from.profile.client_host};
    member.session_timeout = milliseconds(from.profile.classic->session_timeout_ms);
    member.rebalance_timeout = milliseconds(from.profile.rebalance_timeout_ms);
    member.protocols = from.profile.classic->protocols;
    member.assignment = classic_assignment(from, image);
    member.session_end = now + member.session_timeout;
    if (member.instance_id) classic.instances[*member.instance_id] = member_id;
  }
  classic.protocol = classic.choose_protocol();
  classic.phase = classic.members.empty() ? Group::Phase::kEmpty : Group::Phase::kStable;
}

}  // namespace millrace::broker
