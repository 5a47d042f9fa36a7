#include "broker/groups/classic_join.h"

#include <fmt/format.h>

#include <algorithm>

#include "broker/limits.h"

namespace millrace::broker {

namespace {

using kafka::JoinGroupRequest;
using kafka::JoinGroupResponse;
using kafka::KafkaError;
using std::chrono::milliseconds;
using Phase = Group::Phase;

/// From this version on a new member joins in two steps, so that a lost first response does not
/// leave an orphaned member in the group.
constexpr std::int16_t kFirstWithMemberIdRequired = 4;
/// From this version on a static leader that restarts can be asked to skip the assignment.
constexpr std::int16_t kFirstWithSkippedAssignment = 9;

std::vector<std::pair<std::string, SharedBytes>> protocols_of(const JoinGroupRequest& request) {
  std::vector<std::pair<std::string, SharedBytes>> protocols;
  protocols.reserve(request.protocols.size());
  for (const auto& protocol : request.protocols) {
    // A copy, because a slice would keep the request's whole frame alive.
    protocols.emplace_back(protocol.name, SharedBytes::copy_of(protocol.metadata.view()));
  }
  return protocols;
}

/// Whether the group's record can hold the members' subscriptions with that of the request, and the
/// group can keep all the protocols that they offer.
bool has_room_for(const Group& group, const JoinGroupRequest& request) {
  constexpr std::size_t kEntryBytes = 128;  // of memory, beside the name and the subscription
  std::size_t stored = 0;
  std::size_t offered = 0;
  for (const auto& protocol : request.protocols) {
    stored = std::max(stored, protocol.metadata.size());
    offered += kEntryBytes + protocol.name.size() + protocol.metadata.size();
  }
  for (const auto& [id, member] : group.members) {
    if (id == request.member_id ||
        (member.instance_id && member.instance_id == request.group_instance_id))
      continue;
    std::size_t largest = 0;
    for (const auto& [name, subscription] : member.protocols) {
      largest = std::max(largest, subscription.size());
      offered += kEntryBytes + name.size() + subscription.size();
    }
    stored += largest;
  }
  return stored <= kCoordinatorBatchBytesMax && offered <= kGroupProtocolBytesMax;
}

bool is_storable(const std::string& name) {
  return name.size() <= kGroupNameBytesMax;
}

}  // namespace

bool is_well_formed(const JoinGroupRequest& request) {
  return !request.protocol_type.empty() && !request.protocols.empty() &&
         is_storable(request.protocol_type) &&
         is_storable(request.group_instance_id.value_or("")) &&
         std::all_of(request.protocols.begin(), request.protocols.end(),
                     [](const auto& protocol) { return is_storable(protocol.name); });
}

bool needs_member_id(const JoinGroupRequest& request, std::int16_t version) {
  return request.member_id.empty() && !request.group_instance_id &&
         version >= kFirstWithMemberIdRequired;
}

std::string member_id_prefix(const GroupClient& client, const JoinGroupRequest& request) {
  return request.group_instance_id.value_or(client.id.substr(0, kGroupNameBytesMax));
}

void update_member(GroupMember& member, const GroupClient& client,
                   const JoinGroupRequest& request) {
  member.client = client;
  member.session_timeout = milliseconds(request.session_timeout_ms);
  // Before version 1 there is only one timeout.
  member.rebalance_timeout = milliseconds(
      request.rebalance_timeout_ms < 0 ? request.session_timeout_ms : request.rebalance_timeout_ms);
  member.protocols = protocols_of(request);
}

bool ClassicJoin::accepts(const JoinGroupRequest& request) const {
  if (!is_well_formed(request)) return false;
  if (group_.members.empty()) return true;
  return request.protocol_type == group_.protocol_type &&
         std::any_of(request.protocols.begin(), request.protocols.end(), [&](const auto& protocol) {
           return group_.all_members_support(protocol.name);
         });
}

void ClassicJoin::join(const GroupReplyAddress& from, const GroupClient& client,
                       std::int16_t version, const JoinGroupRequest& request) {
  if (!accepts(request))
    return rebalance_.reject_join(from, KafkaError::kInconsistentGroupProtocol, request.member_id);
  if (!has_room_for(group_, request))
    return rebalance_.reject_join(from, KafkaError::kGroupMaxSizeReached, request.member_id);
  if (request.member_id.empty()) return join_new(from, client, version, request);
  join_again(from, client, request);
}

void ClassicJoin::join_new(const GroupReplyAddress& from, const GroupClient& client,
                           std::int16_t version, const JoinGroupRequest& request) {
  const auto& instance = request.group_instance_id;
  if (instance && group_.instances.contains(*instance))
    return replace_static(from, client, version, request);
  if (group_.members.size() + group_.pending_members.size() >= actions_.config.members_max)
    return rebalance_.reject_join(from, KafkaError::kGroupMaxSizeReached, "");
  const std::string id = actions_.new_member_id(member_id_prefix(client, request));
  if (needs_member_id(request, version)) {
    group_.pending_members[id] = actions_.now.mono + milliseconds(request.session_timeout_ms);
    return rebalance_.reject_join(from, KafkaError::kMemberIdRequired, id);
  }
  add(id, from, client, request);
}

void ClassicJoin::join_again(const GroupReplyAddress& from, const GroupClient& client,
                             const JoinGroupRequest& request) {
  if (group_.pending_members.erase(request.member_id) > 0)
    return add(request.member_id, from, client, request);
  const KafkaError known =
      rebalance_.check_member(request.member_id, request.group_instance_id, group_.generation);
  if (known != KafkaError::kNone) return rebalance_.reject_join(from, known, request.member_id);
  GroupMember& member = *group_.member(request.member_id);
  const bool is_same = member.protocols == protocols_of(request);
  // The member's last response was lost, or the member checks whether anything has changed.
  const bool has_joined = group_.phase == Phase::kCompletingRebalance ||
                          (group_.phase == Phase::kStable && group_.leader != member.id);
  update_member(member, client, request);
  if (is_same && has_joined) {
    rebalance_.renew_session(member);
    return rebalance_.respond_to_join(member, from);
  }
  wait_to_join(member, from);
  if (group_.phase != Phase::kPreparingRebalance)
    return rebalance_.prepare(fmt::format("member {} rejoins{}", member.id,
                                          is_same ? "" : " with a changed subscription"));
  rebalance_.maybe_complete_join();
}

void ClassicJoin::add(const std::string& member_id, const GroupReplyAddress& from,
                      const GroupClient& client, const JoinGroupRequest& request) {
  GroupMember& member = group_.members[member_id];
  member.id = member_id;
  member.instance_id = request.group_instance_id;
  if (member.instance_id) group_.instances[*member.instance_id] = member_id;
  update_member(member, client, request);
  if (group_.members.size() == 1) group_.protocol_type = request.protocol_type;
  if (group_.leader.empty()) group_.leader = member_id;
  wait_to_join(member, from);
  if (group_.first_join_end) {
    group_.phase_end =
        std::min(actions_.now.mono + actions_.config.first_join_delay, *group_.first_join_end);
  } else if (group_.phase != Phase::kPreparingRebalance) {
    return rebalance_.prepare(fmt::format("member {} joins", member_id));
  }
  rebalance_.maybe_complete_join();
}

/// A static member has restarted: it gets a new member id, and the old id is fenced. It keeps its
/// assignment, unless the group is rebalancing or has to change its protocol.
void ClassicJoin::replace_static(const GroupReplyAddress& from, const GroupClient& client,
                                 std::int16_t version, const JoinGroupRequest& request) {
  const std::string& instance = *request.group_instance_id;
  const std::string old_id = group_.instances.at(instance);
  GroupMember member = std::move(group_.members.extract(old_id).mapped());
  if (member.joining)
    rebalance_.reject_join(*member.joining, KafkaError::kFencedInstanceId, old_id);
  if (member.syncing)
    rebalance_.respond_to_sync(member, *member.syncing, KafkaError::kFencedInstanceId);
  member.joining.reset();
  member.syncing.reset();
  member.id = actions_.new_member_id(instance);
  const std::string old_protocol = group_.protocol;
  update_member(member, client, request);
  const std::string id = group_.instances[instance] = member.id;
  const bool was_leader = group_.leader == old_id;
  if (was_leader) group_.leader = id;
  GroupMember& now = group_.members.emplace(id, std::move(member)).first->second;
  if (group_.phase != Phase::kStable || group_.choose_protocol() != old_protocol) {
    wait_to_join(now, from);
    if (group_.phase != Phase::kPreparingRebalance)
      return rebalance_.prepare(fmt::format("static member {} was replaced", instance));
    return rebalance_.maybe_complete_join();
  }
  rebalance_.renew_session(now);
  const bool can_skip = version >= kFirstWithSkippedAssignment;
  rebalance_.await_sync(now);
  rebalance_.store_state([this_group = group_.id, id, from, can_skip, was_leader, old_id,
                          &groups = groups_, &actions = actions_](KafkaError error) {
    Group* const group = groups.find(this_group);
    const bool is_there = group != nullptr && group->member(id) != nullptr;
    if (!is_there || error != KafkaError::kNone) {
      const KafkaError why = error == KafkaError::kNone ? KafkaError::kUnknownMemberId : error;
      JoinGroupResponse refused;
      refused.error_code = why;
      return actions.reply(from, refused);
    }
    JoinGroupResponse response;
    response.generation_id = group->generation;
    response.protocol_type = group->protocol_type;
    response.protocol_name = group->protocol;
    response.member_id = id;
    // An older client that is named as the leader would compute a new assignment, which no member
    // would receive.
    response.leader = was_leader && !can_skip ? old_id : group->leader;
    response.skip_assignment = was_leader && can_skip;
    if (response.skip_assignment) response.members = members_for_leader(*group);
    actions.reply(from, response);
  });
}

/// Only the member's newest JoinGroup waits; the client has abandoned any earlier one.
void ClassicJoin::wait_to_join(GroupMember& member, const GroupReplyAddress& from) {
  if (member.joining)
    rebalance_.reject_join(*member.joining, KafkaError::kUnknownMemberId, member.id);
  member.joining = from;
}

}  // namespace millrace::broker
