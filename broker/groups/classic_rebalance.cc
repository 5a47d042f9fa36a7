#include "broker/groups/classic_rebalance.h"

#include <fmt/format.h>

#include <algorithm>

#include "broker/limits.h"
#include "broker/planted.h"

namespace millrace::broker {

namespace {

using kafka::JoinGroupResponse;
using kafka::KafkaError;
using kafka::SyncGroupRequest;
using kafka::SyncGroupResponse;
using Phase = Group::Phase;

}  // namespace

// --- Responses to JoinGroup ---

std::vector<JoinGroupResponse::JoinGroupResponseMember> members_for_leader(const Group& group) {
  std::vector<JoinGroupResponse::JoinGroupResponseMember> rows;
  rows.reserve(group.members.size());
  for (const auto& [member_id, member] : group.members) {
    const SharedBytes* const subscription = member.subscription(group.protocol);
    rows.push_back({member_id,
                    member.instance_id,
                    subscription == nullptr ? SharedBytes() : *subscription,
                    {}});
  }
  return rows;
}

void ClassicRebalance::reject_join(const GroupReplyAddress& from, KafkaError error,
                                   std::string member_id) {
  JoinGroupResponse response;
  response.error_code = error;
  response.member_id = std::move(member_id);
  actions_.reply(from, std::move(response));
}

/// A member that never sends SyncGroup would keep partitions that no consumer reads.
void ClassicRebalance::await_sync(GroupMember& member) {
  if (!member.sync_end) member.sync_end = actions_.now.mono + group_.rebalance_timeout();
}

void ClassicRebalance::respond_to_join(GroupMember& member, const GroupReplyAddress& to) {
  await_sync(member);
  JoinGroupResponse response;
  response.generation_id = group_.generation;
  response.protocol_type = group_.protocol_type;
  response.protocol_name = group_.protocol;
  response.leader = group_.leader;
  response.member_id = member.id;
  if (group_.leader == member.id) response.members = members_for_leader(group_);
  actions_.reply(to, std::move(response));
}

// --- Rebalancing ---

void ClassicRebalance::prepare(const std::string& reason) {
  respond_to_syncs(KafkaError::kRebalanceInProgress);
  for (auto& [member_id, member] : group_.members) member.sync_end.reset();
  group_.assigned.reset();
  actions_.report_rebalance({group_.id, group_.generation, reason});
  const bool is_first = group_.phase == Phase::kEmpty;
  group_.phase = Phase::kPreparingRebalance;
  group_.phase_end = actions_.now.mono + group_.rebalance_timeout();
  if (is_first) {
    group_.first_join_end = group_.phase_end;
    group_.phase_end =
        std::min(actions_.now.mono + actions_.config.first_join_delay, *group_.first_join_end);
  }
  maybe_complete_join();
}

void ClassicRebalance::maybe_complete_join() {
  const bool have_all = std::all_of(group_.members.begin(), group_.members.end(),
                                    [](const auto& each) { return each.second.joining; });
  if (group_.phase == Phase::kPreparingRebalance && !group_.first_join_end && have_all &&
      group_.pending_members.empty())
    complete_join();
}

/// Static members may be restarting: only their sessions end their membership.
void ClassicRebalance::complete_join() {
  std::erase_if(group_.members,
                [](const auto& each) { return !each.second.joining && !each.second.instance_id; });
  const auto joined = std::find_if(group_.members.begin(), group_.members.end(),
                                   [](const auto& each) { return each.second.joining; });
  if (joined == group_.members.end() && !group_.members.empty()) {
    group_.phase_end = actions_.now.mono + group_.rebalance_timeout();
    return;
  }
  group_.first_join_end.reset();
  const GroupMember* const leader = group_.member(group_.leader);
  if (joined != group_.members.end() && (leader == nullptr || !leader->joining))
    group_.leader = joined->first;
  begin_generation();
}

void ClassicRebalance::begin_generation() {
  ++group_.generation;
  group_.changed_at = actions_.now.wall;
  if (group_.members.empty()) {
    group_.phase = Phase::kEmpty;
    group_.protocol.clear();
    group_.leader.clear();
    // If the append fails, the next coordinator loads the old members, whose sessions then expire.
    return store_state([](KafkaError) {});
  }
  group_.phase = Phase::kCompletingRebalance;
  group_.protocol = group_.choose_protocol();
  for (auto& [member_id, member] : group_.members) {
    if (!member.joining) continue;
    respond_to_join(member, *std::exchange(member.joining, std::nullopt));
    renew_session(member);
  }
}

void ClassicRebalance::sync(const GroupReplyAddress& from, const SyncGroupRequest& request) {
  SyncGroupResponse refused;
  refused.error_code =
      check_member(request.member_id, request.group_instance_id, request.generation_id);
  const bool is_other_protocol =
      (request.protocol_type && *request.protocol_type != group_.protocol_type) ||
      (request.protocol_name && !group_.protocol.empty() &&
       *request.protocol_name != group_.protocol);
  if (refused.error_code == KafkaError::kNone && is_other_protocol)
    refused.error_code = KafkaError::kInconsistentGroupProtocol;
  if (refused.error_code == KafkaError::kNone && group_.phase == Phase::kPreparingRebalance)
    refused.error_code = KafkaError::kRebalanceInProgress;
  if (refused.error_code != KafkaError::kNone) return actions_.reply(from, refused);
  GroupMember& member = *group_.member(request.member_id);
  renew_session(member);
  member.sync_end.reset();
  if (group_.phase == Phase::kStable) return respond_to_sync(member, from, KafkaError::kNone);
  if (member.syncing) respond_to_sync(member, *member.syncing, KafkaError::kUnknownMemberId);
  member.syncing = from;
  if (member.id == group_.leader && !group_.assigned) store_assignment(request);
}

/// No member receives an assignment that the next coordinator might not know.
void ClassicRebalance::store_assignment(const SyncGroupRequest& request) {
  auto& assigned = group_.assigned.emplace();
  for (const auto& each : request.assignments) {
    if (group_.members.contains(each.member_id))
      assigned[each.member_id] = SharedBytes::copy_of(each.assignment.view());
  }
  GroupState state = group_.state();
  for (MemberRecord& member : state.members) member.assignment = assigned[member.id];
  std::vector<KeyedRecord> records{encode(GroupStateRecord{group_.id, std::move(state)})};
  if (planted(Bug::kAssignmentToldTooEarly)) {
    become_stable();
    return actions_.store(std::move(records), [](KafkaError) {});
  }
  actions_.store(std::move(records), [id = group_.id, generation = group_.generation,
                                      &context = context_](KafkaError error) {
    Group* const group = context.groups.find(id);
    if (group == nullptr || group->generation != generation || !group->assigned) return;
    ClassicRebalance rebalance(*group, context);
    if (error == KafkaError::kNone) return rebalance.become_stable();
    rebalance.respond_to_syncs(error);
    rebalance.prepare("the assignment could not be stored");
  });
}

/// The assignment is committed, so each member receives its own part.
void ClassicRebalance::become_stable() {
  auto assigned = *std::exchange(group_.assigned, std::nullopt);
  for (auto& [member_id, member] : group_.members) member.assignment = assigned[member_id];
  group_.phase = Phase::kStable;
  respond_to_syncs(KafkaError::kNone);
}

void ClassicRebalance::respond_to_syncs(KafkaError error) {
  for (auto& [member_id, member] : group_.members) {
    if (!member.syncing) continue;
    respond_to_sync(member, *std::exchange(member.syncing, std::nullopt), error);
    renew_session(member);
  }
}

void ClassicRebalance::respond_to_sync(GroupMember& member, const GroupReplyAddress& to,
                                       KafkaError error) {
  SyncGroupResponse response;
  response.error_code = error;
  if (error == KafkaError::kNone) {
    response.protocol_type = group_.protocol_type;
    response.protocol_name = group_.protocol;
    response.assignment = member.assignment;
  }
  actions_.reply(to, std::move(response));
}

void ClassicRebalance::store_state(GroupActions::Completion completion) {
  actions_.store({encode(GroupStateRecord{group_.id, group_.state()})}, std::move(completion));
}

// --- Heartbeats and leaving ---

void ClassicRebalance::renew_session(GroupMember& member) const {
  member.session_end = actions_.now.mono + member.session_timeout;
}

KafkaError ClassicRebalance::check_member(const std::string& member_id,
                                          const std::optional<std::string>& instance_id,
                                          std::int32_t generation) const {
  if (instance_id) {
    const auto known = group_.instances.find(*instance_id);
    if (known == group_.instances.end()) return KafkaError::kUnknownMemberId;
    if (known->second != member_id) return KafkaError::kFencedInstanceId;
  }
  if (!group_.members.contains(member_id)) return KafkaError::kUnknownMemberId;
  return generation == group_.generation ? KafkaError::kNone : KafkaError::kIllegalGeneration;
}

KafkaError ClassicRebalance::heartbeat(const kafka::HeartbeatRequest& request) {
  const KafkaError known =
      check_member(request.member_id, request.group_instance_id, request.generation_id);
  if (known != KafkaError::kNone) return known;
  renew_session(*group_.member(request.member_id));
  return group_.phase == Phase::kPreparingRebalance ? KafkaError::kRebalanceInProgress
                                                    : KafkaError::kNone;
}

KafkaError ClassicRebalance::leave(const std::string& member_id,
                                   const std::optional<std::string>& instance_id,
                                   const std::string& reason) {
  std::string id = member_id;
  if (instance_id) {
    const auto known = group_.instances.find(*instance_id);
    if (known == group_.instances.end()) return KafkaError::kUnknownMemberId;
    // An operator removes a static member by its instance id alone.
    if (!id.empty() && id != known->second) return KafkaError::kFencedInstanceId;
    id = known->second;
  }
  if (group_.pending_members.erase(id) > 0) {
    maybe_complete_join();
    return KafkaError::kNone;
  }
  if (!group_.members.contains(id)) return KafkaError::kUnknownMemberId;
  remove(id, fmt::format("member {} leaves{}{}", id, reason.empty() ? "" : ": ", reason));
  return KafkaError::kNone;
}

void ClassicRebalance::remove(const std::string& member_id, const std::string& reason) {
  GroupMember member = std::move(group_.members.extract(member_id).mapped());
  if (member.instance_id) group_.instances.erase(*member.instance_id);
  if (member.joining) reject_join(*member.joining, KafkaError::kUnknownMemberId, "");
  if (member.syncing) respond_to_sync(member, *member.syncing, KafkaError::kUnknownMemberId);
  if (group_.phase == Phase::kPreparingRebalance) return maybe_complete_join();
  prepare(reason);
}

void ClassicRebalance::on_tick() {
  const MonotonicTime now = actions_.now.mono;
  std::erase_if(group_.pending_members, [&](const auto& each) { return each.second <= now; });
  std::map<std::string, std::string> gone;
  for (const auto& [member_id, member] : group_.members) {
    if (member.is_waiting()) continue;
    if (member.session_end <= now && !planted(Bug::kSilentMembersKept)) {
      gone[member_id] =
          fmt::format("member {} sent no heartbeat within its session timeout", member_id);
    } else if (member.sync_end && *member.sync_end <= now) {
      gone[member_id] = fmt::format("member {} did not send SyncGroup in time", member_id);
    }
  }
  for (const auto& [member_id, reason] : gone) {
    if (group_.members.contains(member_id)) remove(member_id, reason);
  }
  if (group_.phase != Phase::kPreparingRebalance) return;
  now < group_.phase_end ? maybe_complete_join() : complete_join();
}

void ClassicRebalance::elect_missing_leader() {
  if (!group_.members.empty() && group_.leader.empty())
    prepare("the group was converted back to the classic protocol");
}

void ClassicRebalance::fail_waiting_requests(KafkaError error) {
  for (auto& [member_id, member] : group_.members) {
    if (member.joining) reject_join(*member.joining, error, member_id);
    if (member.syncing) respond_to_sync(member, *member.syncing, error);
    member.joining.reset();
    member.syncing.reset();
  }
}

}  // namespace millrace::broker
