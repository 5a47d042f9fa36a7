#include "broker/groups/group_coordinator.h"

#include <algorithm>

#include "broker/groups/consumer/classic_members.h"
#include "broker/groups/consumer/consumer_description.h"

namespace millrace::broker {

namespace {

using kafka::KafkaError;
using Phase = Group::Phase;

std::string_view trimmed(std::string_view text) {
  const auto begin = std::min(text.find_first_not_of(' '), text.size());
  return text.substr(begin, text.find_last_not_of(' ') + 1 - begin);
}

}  // namespace

Group* GroupCoordinator::find(const std::string& id) {
  const auto found = groups_.find(id);
  if (found == groups_.end()) return nullptr;
  if (!std::exchange(found->second.is_ticking, true))
    ticking_.emplace(found->first, &found->second);
  return &found->second;
}

Group& GroupCoordinator::make(const std::string& id) {
  if (Group* const known = find(id)) return *known;
  groups_[id].id = id;
  return *find(id);
}

void GroupCoordinator::erase(const std::string& id) {
  ticking_.erase(id);
  groups_.erase(groups_.find(id));
}

template <class Action>
auto GroupCoordinator::with_classic_members(Group& group, Action action) {
  return group.consumer ? action(ClassicMembers(group, around_)) : action(members_of(group));
}

// --- Loading ---

Status GroupCoordinator::replay(ByteView key, std::optional<ByteView> value, ProducerId producer) {
  ASSIGN_OR_RETURN(auto record, decode_group_record(key, value));
  if (auto* const offset = std::get_if<OffsetRecord>(&record)) {
    if (offset->committed && producer != kNoProducerId) {
      add_pending(make(offset->group_id), producer, offset->partition,
                  std::move(*offset->committed));
    } else if (Group* const group =
                   offset->committed ? &make(offset->group_id) : find(offset->group_id)) {
      group->set_offset(offset->partition, std::move(offset->committed));
    }
  } else if (auto* const group = std::get_if<GroupStateRecord>(&record)) {
    if (group->state) {
      make(group->group_id);
      restored_[group->group_id] = std::move(*group->state);
    } else {
      restored_.erase(group->group_id);
      // Offsets go by records of their own.
      const auto left = groups_.find(group->group_id);
      if (left != groups_.end() && left->second.offsets.empty() && left->second.pending.empty())
        erase(group->group_id);
    }
  } else {
    return replay_consumer_record(key, value, restored_consumers_);
  }
  return {};
}

void GroupCoordinator::on_loaded() {
  for (const auto& [id, state] : std::exchange(restored_, {})) {
    Group& group = make(id);
    group.restore(state, actions_.now.mono);
    members_of(group).elect_missing_leader();
  }
  for (const auto& [id, stored] : std::exchange(restored_consumers_, {})) {
    if (stored.exists) install(make(id), std::make_unique<ConsumerGroup>(id, stored));
  }
  // Those whose offsets were all deleted.
  for (auto next = groups_.begin(); next != groups_.end();) {
    const Group& group = (next++)->second;
    if (!group.consumer && group.generation == 0 && group.is_idle()) erase(group.id);
  }
}

// --- Requests ---

void GroupCoordinator::on_request(const GroupReplyAddress& from, const GroupClient& client,
                                  std::int16_t version, const GroupRequest& request) {
  std::visit(
      [&](const auto& one) {
        if constexpr (requires { handle(from, client, version, one); }) {
          handle(from, client, version, one);
        } else if constexpr (requires { handle(from, version, one); }) {
          handle(from, version, one);
        } else {
          handle(from, one);
        }
      },
      request);
}

void GroupCoordinator::handle(const GroupReplyAddress& from, const GroupClient& client,
                              std::int16_t version, const kafka::JoinGroupRequest& request) {
  const auto session = std::chrono::milliseconds(request.session_timeout_ms);
  Group* group = find(request.group_id);
  KafkaError error = KafkaError::kNone;
  if (session < actions_.config.session_min || session > actions_.config.session_max)
    error = KafkaError::kInvalidSessionTimeout;
  if (error == KafkaError::kNone && group == nullptr && !request.member_id.empty())
    error = KafkaError::kUnknownMemberId;
  if (error != KafkaError::kNone) return actions_.answer(from, refusal(request, error));
  if (group != nullptr && group->consumer && group->member_count() == 0)
    return handle_as_classic(*group, from, client, version, request);
  const bool is_new = group == nullptr;
  if (is_new) group = &make(request.group_id);
  with_classic_members(*group, [&](auto members) { members.join(from, client, version, request); });
  if (is_new && group->is_idle()) erase(request.group_id);  // it was refused
}

void GroupCoordinator::handle(const GroupReplyAddress& from, std::int16_t version,
                              const kafka::SyncGroupRequest& request) {
  constexpr std::int16_t kFirstWithProtocol = 5;
  if (version >= kFirstWithProtocol && !(request.protocol_type && request.protocol_name))
    return actions_.answer(from, refusal(request, KafkaError::kInconsistentGroupProtocol));
  Group* const group = find(request.group_id);
  if (group == nullptr)
    return actions_.answer(from, refusal(request, KafkaError::kUnknownMemberId));
  with_classic_members(*group, [&](auto members) { members.sync(from, request); });
}

void GroupCoordinator::handle(const GroupReplyAddress& from,
                              const kafka::HeartbeatRequest& request) {
  Group* const group = find(request.group_id);
  kafka::HeartbeatResponse response;
  response.error_code =
      group == nullptr
          ? KafkaError::kUnknownMemberId
          : with_classic_members(*group, [&](auto members) { return members.heartbeat(request); });
  actions_.answer(from, response);
}

void GroupCoordinator::handle(const GroupReplyAddress& from, std::int16_t version,
                              const kafka::LeaveGroupRequest& request) {
  constexpr std::int16_t kFirstWithMembers = 3;
  Group* const group = find(request.group_id);
  const auto leave = [&](const std::string& member_id, const std::optional<std::string>& instance,
                         const std::string& reason) {
    if (group == nullptr) return KafkaError::kUnknownMemberId;
    return with_classic_members(
        *group, [&](auto members) { return members.leave(member_id, instance, reason); });
  };
  kafka::LeaveGroupResponse response;
  if (version < kFirstWithMembers) response.error_code = leave(request.member_id, std::nullopt, "");
  for (const auto& member : request.members) {
    response.members.push_back(
        {member.member_id,
         member.group_instance_id,
         leave(member.member_id, member.group_instance_id, member.reason.value_or("")),
         {}});
  }
  actions_.answer(from, std::move(response));
}

// --- Operators ---

Offset GroupCoordinator::committed(const std::string& group,
                                   const NamedPartition& partition) const {
  const auto found = groups_.find(group);
  if (found == groups_.end()) return Offset(0);
  const auto offset = found->second.offsets.find(partition);
  return offset == found->second.offsets.end() ? Offset(0) : offset->second.offset;
}

void GroupCoordinator::add_stats(std::vector<GroupStats>& into) const {
  for (const auto& [id, group] : groups_) {
    GroupStats& stats = into.emplace_back();
    stats.id = id;
    stats.state = group.state_name();
    stats.members = group.member_count();
    const OffsetExpiry expiry(group, actions_.config.retention);
    for (const auto& [partition, committed] : group.offsets) {
      auto& row = stats.offsets.emplace_back();
      row.topic = partition.first;
      row.partition = partition.second;
      row.offset = committed.offset;
      const auto end = expiry.end_of(partition.first, committed);
      if (!end) continue;
      const auto left =
          std::chrono::milliseconds(std::max<std::int64_t>(0, *end - actions_.now.wall));
      row.until_expiry = left;
    }
  }
}

void GroupCoordinator::handle(const GroupReplyAddress& from, const GroupClient& client,
                              std::int16_t version, const DescribeGroup& request) {
  constexpr std::int16_t kFirstWithNotFound = 6;
  kafka::DescribeGroupsResponse::DescribedGroup described;
  described.group_id = request.group_id;
  const Group* const group = find(request.group_id);
  if (group == nullptr) {
    described.group_state = "Dead";
    if (version >= kFirstWithNotFound) {
      described.error_code = KafkaError::kGroupIdNotFound;
      described.error_message = "Group " + request.group_id + " not found.";
    }
    return actions_.answer(from, std::move(described));
  }
  if (group->consumer)
    return actions_.answer(
        from, describe_as_classic(*group->consumer, actions_.config, around_.topics,
                                  {.principal = client.principal, .client_host = client.host}));
  described.group_state = group->state_name();
  described.protocol_type = group->protocol_type;
  const bool is_stable = group->phase == Phase::kStable;
  if (is_stable) described.protocol_data = group->protocol;
  for (const auto& [member_id, member] : group->members) {
    auto& row = described.members.emplace_back();
    row.member_id = member_id;
    row.group_instance_id = member.instance_id;
    row.client_id = member.client.id;
    row.client_host = "/" + member.client.host;
    row.member_assignment = member.assignment;
    const SharedBytes* const subscription = member.subscription(group->protocol);
    if (is_stable && subscription != nullptr) row.member_metadata = *subscription;
  }
  actions_.answer(from, std::move(described));
}

void GroupCoordinator::list(const std::vector<std::string>& states,
                            std::vector<kafka::ListGroupsResponse::ListedGroup>& into) const {
  const auto is_wanted = [&](std::string_view phase) {
    return states.empty() || std::any_of(states.begin(), states.end(), [&](const auto& state) {
             const std::string_view name = trimmed(state);
             return std::equal(name.begin(), name.end(), phase.begin(), phase.end(),
                               [](char a, char b) { return std::tolower(a) == std::tolower(b); });
           });
  };
  for (const auto& [id, group] : groups_) {
    const char* const state = group.state_name();
    if (is_wanted(state))
      into.push_back({id, group.protocol_type, state, group.consumer ? "consumer" : "classic", {}});
  }
}

// --- Time ---

void GroupCoordinator::on_tick() {
  actions_.on_tick();
  for (auto each = ticking_.begin(); each != ticking_.end();) {
    Group& group = *each->second;
    group.is_ticking = tick(group);
    each = group.is_ticking ? std::next(each) : ticking_.erase(each);
  }
}

bool GroupCoordinator::tick(Group& group) {
  if (!group.consumer) {
    const auto is_waiting = [&] {
      return !group.members.empty() || !group.expected.empty() || group.phase != Phase::kEmpty;
    };
    if (is_waiting()) members_of(group).on_tick();
    return is_waiting();
  }
  std::erase_if(group.expected, [&](const auto& each) { return each.second <= actions_.now.mono; });
  ConsumerRebalance(*group.consumer, actions_, around_.topics).on_tick();
  ConsumerWriter writer(group, around_);
  writer.on_tick();
  return group.member_count() > 0 || !group.expected.empty() || writer.has_unstored_changes();
}

void GroupCoordinator::extend_deadlines(Duration pause) {
  for (const auto& [id, group] : ticking_) group->extend_deadlines(pause);
}

void GroupCoordinator::resign() {
  actions_.fail_all(KafkaError::kNotCoordinator);
  for (auto& [id, group] : groups_) {
    members_of(group).refuse_waiting(KafkaError::kNotCoordinator);
    if (group.consumer) ConsumerWriter(group, around_).resign();
  }
  static_cast<void>(actions_.take_appends());  // the next coordinator may have begun already
}

}  // namespace millrace::broker
