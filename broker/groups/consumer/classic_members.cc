#include "broker/groups/consumer/classic_members.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "broker/groups/classic_join.h"
#include "broker/groups/consumer/conversion.h"
#include "broker/limits.h"

namespace millrace::broker {

namespace {

using kafka::KafkaError;

template <class Response>
GroupResponse with_error(KafkaError error) {
  Response response;
  response.error_code = error;
  return response;
}

bool supports_protocol(const ClassicProfile& classic, const std::string& protocol) {
  return std::ranges::any_of(classic.protocols,
                             [&](const auto& each) { return each.first == protocol; });
}

}  // namespace

// --- Joining ---

bool ClassicMembers::all_members_support(const std::string& protocol) const {
  return std::ranges::all_of(consumers_.members(), [&](const auto& each) {
    const auto& classic = each.second.profile.classic;
    return !classic || supports_protocol(*classic, protocol);
  });
}

KafkaError ClassicMembers::check_join(const kafka::JoinGroupRequest& request) const {
  const GroupConfig& config = context_.actions.config;
  // The classic members need a common protocol in case the group converts back to classic.
  const bool fits = is_well_formed(request) && request.protocol_type == kConsumerProtocolType &&
                    std::ranges::any_of(request.protocols, [&](const auto& each) {
                      return all_members_support(each.name);
                    });
  if (!fits) return KafkaError::kInconsistentGroupProtocol;
  const ConsumerMember* const member = consumers_.member(request.member_id);
  if (member == nullptr && !config.may_upgrade && !config.may_downgrade)
    return KafkaError::kInconsistentGroupProtocol;
  if (request.member_id.empty()) return KafkaError::kNone;
  if (member != nullptr && !member->profile.classic) return KafkaError::kUnknownMemberId;
  if (!request.group_instance_id) {
    // An unknown id that owns partitions belongs to a removed member, which would commit offsets
    // for them again. The member has to get a new id; some clients report their old partitions
    // under the new id, too.
    const auto subscription = kafka::decode_subscription(request.protocols.front().metadata);
    const bool was_removed =
        member == nullptr && !group_.pending_members.contains(request.member_id) && subscription &&
        std::ranges::any_of(subscription->owned,
                            [](const auto& topic) { return !topic.partitions.empty(); });
    return was_removed ? KafkaError::kUnknownMemberId : KafkaError::kNone;
  }
  const ConsumerMember* const instance = consumers_.static_member(request.group_instance_id);
  if (instance == nullptr) return KafkaError::kUnknownMemberId;
  return instance == member ? KafkaError::kNone : KafkaError::kFencedInstanceId;
}

void ClassicMembers::join(const GroupReplyAddress& from, const GroupClient& client,
                          std::int16_t version, const kafka::JoinGroupRequest& request) {
  GroupActions& actions = context_.actions;
  if (const KafkaError error = check_join(request); error != KafkaError::kNone)
    return actions.reply(from, error_response(request, error));
  GroupMember joining;
  joining.instance_id = request.group_instance_id;
  update_member(joining, client, request);
  auto profile = profile_of(joining);
  if (!profile)
    return actions.reply(from, error_response(request, KafkaError::kInconsistentGroupProtocol));
  kafka::JoinGroupResponse response;
  response.member_id = request.member_id.empty()
                           ? actions.new_member_id(member_id_prefix(client, request))
                           : request.member_id;
  if (const auto full = check_limits(consumers_, actions.config, response.member_id, *profile))
    return actions.reply(from, error_response(request, full->error));
  if (needs_member_id(request, version)) {
    if (group_.pending_members.size() < actions.config.consumers_max)
      group_.pending_members[response.member_id] = actions.now.mono + joining.session_timeout;
    response.error_code = KafkaError::kMemberIdRequired;
    return actions.reply(from, std::move(response));
  }
  group_.pending_members.erase(response.member_id);
  const ConsumerMember& member = rebalance_.update(response.member_id, std::move(*profile));
  const auto& [protocol, subscription] = joining.protocols.front();
  rebalance_.renew_session(member);
  rebalance_.maybe_assign();
  rebalance_.advance(member, {member.assignment.epoch,
                              partitions_by_id(kafka::decode_subscription(subscription)->owned,
                                               context_.topics.image())});
  consumers_.session(member.id).rejoin_end = rebalance_end(member);
  response.generation_id = member.assignment.epoch.value();
  response.protocol_type = kConsumerProtocolType;
  response.protocol_name = protocol;
  writer_.reply_when_stored(member.id, from, std::move(response),
                            with_error<kafka::JoinGroupResponse>);
}

void ClassicMembers::sync(const GroupReplyAddress& from, const kafka::SyncGroupRequest& request) {
  KafkaError error =
      check_member(request.member_id, request.group_instance_id, request.generation_id);
  const ConsumerMember* const member = consumers_.member(request.member_id);
  if (error == KafkaError::kNone &&
      (request.protocol_type.value_or(kConsumerProtocolType) != kConsumerProtocolType ||
       (request.protocol_name &&
        !supports_protocol(*member->profile.classic, *request.protocol_name))))
    error = KafkaError::kInconsistentGroupProtocol;
  if (error != KafkaError::kNone)
    return context_.actions.reply(from, error_response(request, error));
  rebalance_.renew_session(*member);
  consumers_.session(member->id).rejoin_end.reset();
  kafka::SyncGroupResponse response;
  response.protocol_type = request.protocol_type;
  response.protocol_name = request.protocol_name;
  response.assignment = classic_assignment(*member, context_.topics.image());
  writer_.reply_when_stored(member->id, from, std::move(response),
                            with_error<kafka::SyncGroupResponse>);
}

// --- Heartbeats and leaving ---

KafkaError ClassicMembers::check_member(const std::string& member_id,
                                        const std::optional<std::string>& instance_id,
                                        std::int32_t generation) const {
  const ConsumerMember* const member =
      instance_id ? consumers_.static_member(instance_id) : consumers_.member(member_id);
  if (member != nullptr && member->id != member_id) return KafkaError::kFencedInstanceId;
  if (member == nullptr || !member->profile.classic) return KafkaError::kUnknownMemberId;
  return MemberEpoch(generation) == member->assignment.epoch ? KafkaError::kNone
                                                             : KafkaError::kIllegalGeneration;
}

MonotonicTime ClassicMembers::rebalance_end(const ConsumerMember& member) const {
  return context_.actions.now.mono + std::chrono::milliseconds(member.profile.rebalance_timeout_ms);
}

/// A rejoin may revoke all of the member's partitions for a moment, so the member rejoins only when
/// all partitions that it lacks are free.
bool ClassicMembers::must_rejoin(const ConsumerMember& member) const {
  const MemberAssignment& current = member.assignment;
  if (current.epoch != consumers_.epochs().target ||
      current.state == MemberAssignment::State::kUnrevoked)
    return true;
  return current.state == MemberAssignment::State::kUnreleased &&
         std::ranges::none_of(member.target, [&](const auto& id) {
           return consumers_.is_held_by_another(member, id);
         });
}

KafkaError ClassicMembers::heartbeat(const kafka::HeartbeatRequest& request) {
  const KafkaError error =
      check_member(request.member_id, request.group_instance_id, request.generation_id);
  if (error != KafkaError::kNone) return error;
  const ConsumerMember& member = *consumers_.member(request.member_id);
  rebalance_.renew_session(member);
  rebalance_.maybe_assign();
  writer_.maybe_store();
  if (!must_rejoin(member)) return KafkaError::kNone;
  auto& end = consumers_.session(member.id).rejoin_end;
  if (!end) end = rebalance_end(member);
  return KafkaError::kRebalanceInProgress;
}

KafkaError ClassicMembers::leave(const std::string& member_id,
                                 const std::optional<std::string>& instance_id,
                                 const std::string& reason) {
  const ConsumerMember* const member =
      instance_id ? consumers_.static_member(instance_id) : consumers_.member(member_id);
  if (member == nullptr) return KafkaError::kUnknownMemberId;
  if (!member_id.empty() && member_id != member->id) return KafkaError::kFencedInstanceId;
  rebalance_.remove(std::string(member->id), reason.empty() ? "leaves" : "leaves: " + reason);
  writer_.maybe_store();
  return KafkaError::kNone;
}

}  // namespace millrace::broker
